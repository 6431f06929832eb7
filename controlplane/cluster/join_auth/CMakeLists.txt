aurora_module(cluster_join_auth SOURCES exchange.cc members_keys.cc DEPS aurora::base aurora::crypto)
