aurora_module(routing_health
  SOURCES causes.cc credential_watch.cc evidence.cc health.cc latencies.cc outliers.cc placements.cc retry_after.cc
          target_view.cc
  DEPS aurora::base aurora::base_types)
