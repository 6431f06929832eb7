aurora_module(routing_health
  SOURCES credential_watch.cc health.cc latencies.cc outliers.cc retry_after.cc
  DEPS aurora::base aurora::base_types)
