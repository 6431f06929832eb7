aurora_module(plan_driver
  SOURCES access.cc draft.cc outages.cc planner.cc probes.cc sites.cc traffic.cc
  DEPS aurora::config aurora::plan_access aurora::plan_outage aurora::plan_replay aurora::proto aurora::snapshot_builder
  PRIVATE_DEPS aurora::http aurora::schema aurora::sqlite aurora::telemetry_metering aurora::uv Threads::Threads)
