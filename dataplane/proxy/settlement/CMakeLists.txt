aurora_module(proxy_settlement SOURCES guardrail_call.cc settlement.cc
  DEPS aurora::base aurora::base_memory aurora::base_types aurora::http_routes aurora::http_operations aurora::proxy_admission
       aurora::filter aurora::http_payload)
