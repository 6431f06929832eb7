aurora_module(proxy_explain
  SOURCES explain.cc limits.cc models.cc providers.cc targets.cc waits.cc words.cc
  DEPS aurora::cache aurora::limits_admission aurora::proxy_exchange aurora::guardrails_engine aurora::http_headers
       aurora::routing_health aurora::http aurora::base_memory aurora::base_types aurora::base_json
       aurora::routing_mcp aurora::routing_auth aurora::routing_router)
