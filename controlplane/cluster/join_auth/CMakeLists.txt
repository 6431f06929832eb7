aurora_module(cluster_join_auth SOURCES exchange.cc tokens.cc DEPS aurora::base aurora::crypto)
