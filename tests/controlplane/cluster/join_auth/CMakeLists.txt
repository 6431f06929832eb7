aurora_test(joining_test SOURCES exchange_test.cc tokens_test.cc DEPS aurora::cluster_join_auth)
