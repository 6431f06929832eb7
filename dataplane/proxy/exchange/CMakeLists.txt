aurora_module(proxy_exchange
  SOURCES cache_phase.cc exchange.cc limit_phase.cc request_phase.cc route_phase.cc step_phase.cc timers.cc
       trace_phase.cc answering/answer_events.cc answering/answer_phase.cc answering/early_answer.cc
       answering/local_answer.cc answering/refusal.cc attempts/account_phase.cc attempts/attempt_phase.cc
       attempts/calls_phase.cc attempts/translate_phase.cc attempts/upstream_request.cc
  DEPS aurora::http_response_writer aurora::base aurora::cache aurora::limits_admission aurora::crypto
       aurora::translate_file_fetch aurora::http_headers aurora::routing_health aurora::http aurora::routing_router
       aurora::http_payload aurora::base_memory aurora::base_types aurora::routing_auth aurora::filter
       aurora::telemetry_tracing aurora::translate_translator)
