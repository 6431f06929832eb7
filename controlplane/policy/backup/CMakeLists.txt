aurora_module(policy_backup SOURCES backup.cc backup_dir.cc backup_thread.cc records.cc schedule.cc
              DEPS aurora::base aurora::sqlite aurora::policy_store
              PRIVATE_DEPS aurora::crypto aurora::log aurora::proto aurora::schema Threads::Threads)
