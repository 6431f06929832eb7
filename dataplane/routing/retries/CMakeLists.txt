aurora_module(routing_retries
  SOURCES pause.cc repeatable.cc retry.cc targets.cc
  DEPS aurora::base aurora::base_json aurora::http aurora::http_payload aurora::routing_health aurora::routing_router)
