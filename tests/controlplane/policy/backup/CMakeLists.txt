aurora_test(backup_test SOURCES backup_test.cc DEPS aurora::policy_backup SQLite::SQLite3 Threads::Threads)
