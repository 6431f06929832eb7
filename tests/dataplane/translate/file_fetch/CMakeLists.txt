aurora_test(files_test SOURCES fetch_test.cc DEPS aurora::translate_file_fetch)
