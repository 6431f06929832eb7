aurora_test(backup_test SOURCES backup_test.cc records_test.cc schedule_test.cc
            DEPS aurora::policy_backup SQLite3::SQLite3 Threads::Threads)
