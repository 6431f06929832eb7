aurora_test(joining_test SOURCES enrollment_test.cc exchange_test.cc members_keys_test.cc
            DEPS aurora::cluster_ca_keeper aurora::cluster_join_auth)
