aurora_module(admin_usage PCH messages
  SOURCES data_plane.cc merge.cc totals.cc traffic_events.cc usage_queries.cc worker.cc
  DEPS aurora::base aurora::config aurora::proto aurora::sqlite aurora::policy_store
  PRIVATE_DEPS aurora::log aurora::schema)
