aurora_test(failover_test SOURCES command_relay_test.cc failover_test.cc frames_test.cc LABELS integration
            DEPS aurora::crypto aurora::cluster_failover aurora::cluster_node_db aurora::rolepage Threads::Threads)
