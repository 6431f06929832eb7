aurora_test(admission_test SOURCES admission_test.cc DEPS aurora::proxy_admission)
