aurora_test(limits_sessions_test SOURCES table_test.cc DEPS aurora::limits_sessions)
