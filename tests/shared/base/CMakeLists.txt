aurora_test(base_test SOURCES base_test.cc json_string_test.cc DEPS aurora::base)
