aurora_module(startup_policy PCH messages
  SOURCES check.cc decision.cc declared.cc keeper.cc node_calls.cc state_files.cc
  DEPS aurora::admin_handlers aurora::cluster_node_db aurora::config aurora::policyfile
  PRIVATE_DEPS aurora::log Threads::Threads)
