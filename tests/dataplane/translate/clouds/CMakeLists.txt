aurora_test(clouds_test SOURCES clouds_test.cc DEPS aurora::translate_clouds aurora::http_headers ZLIB::ZLIB)
