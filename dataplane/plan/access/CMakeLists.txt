aurora_module(plan_access
  SOURCES names.cc survey.cc
  DEPS aurora::base_memory aurora::base_types aurora::guardrails_engine aurora::limits_admission
       aurora::proxy_admission aurora::routing_health aurora::routing_mcp aurora::routing_router)
