aurora_module(cluster_failover PCH messages SOURCES command_relay.cc failover.cc frames.cc ops.cc
  DEPS aurora::base aurora::cluster_election aurora::metrics aurora::proto aurora::uv
  PRIVATE_DEPS aurora::cluster_node_db aurora::log aurora::rolepage)
