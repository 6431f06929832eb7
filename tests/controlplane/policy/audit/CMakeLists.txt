aurora_test(audit_test SOURCES log_test.cc sweeps_test.cc DEPS aurora::policy_audit aurora::schema)
