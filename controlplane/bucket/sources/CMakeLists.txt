if(AURORA_GRPC_FREE)
  return()
endif()
aurora_module(bucket_sources PCH messages
  SOURCES cluster_node.cc history_source.cc policy_source.cc spending_source.cc
  DEPS aurora::admin_backup aurora::bucket_archive aurora::cluster_node aurora::peers aurora::policy_store aurora::rolepage
  PRIVATE_DEPS aurora::admin_usage aurora::changes_history aurora::cluster_ca_keeper
               aurora::log aurora::schema aurora::sqlite)
