aurora_test(identity_test
            SOURCES election_db_test.cc ${PROJECT_SOURCE_DIR}/tests/support/faulty_vfs.cc
            DEPS aurora::cluster_node_db aurora::policy_store aurora::schema SQLite3::SQLite3 Threads::Threads)
aurora_test(cluster_switch_test SOURCES cluster_switch_test.cc
            DEPS aurora::cluster_node_db aurora::policy_store aurora::rolepage aurora::schema Threads::Threads)
