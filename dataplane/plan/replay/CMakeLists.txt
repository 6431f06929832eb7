aurora_module(plan_replay
  SOURCES decider.cc guardrail_trial.cc meters.cc prices.cc replay.cc tally.cc
  DEPS aurora::base_memory aurora::base_types aurora::guardrails_engine aurora::limits_admission
       aurora::proxy_admission aurora::routing_health aurora::routing_mcp aurora::routing_router absl::node_hash_map)
