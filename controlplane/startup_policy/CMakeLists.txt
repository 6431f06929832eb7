aurora_module(startup_policy PCH messages
  SOURCES agreement.cc applier.cc check.cc decision.cc declared.cc edits.cc field_merge.cc keeper.cc node_calls.cc
          rollout.cc settings_source.cc shared_record.cc state_files.cc
  DEPS aurora::admin_handlers aurora::cluster_node_db aurora::config aurora::policyfile
  PRIVATE_DEPS aurora::log aurora::protojson Threads::Threads)
