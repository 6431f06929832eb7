aurora_test(object_ledger_test SOURCES ledger_test.cc DEPS aurora::policy_kinds aurora::policy_objects Threads::Threads)
