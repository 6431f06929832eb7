aurora_test(process_test SOURCES memory_limit_test.cc DEPS aurora::process)
