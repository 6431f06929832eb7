aurora_test(limits_remote_test SOURCES remote_test.cc DEPS aurora::limits_remote)
