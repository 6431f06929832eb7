aurora_module(proxy_exchange
  SOURCES body_flow.cc ending.cc exchange.cc filter_chain.cc object_flow.cc policy_flow.cc preview_flow.cc
          request_flow.cc tracer.cc upstream_flow.cc
          attempts/attempts.cc attempts/errors.cc attempts/retry.cc attempts/target_defaults.cc attempts/text_calls.cc
          attempts/upstream_request.cc
          request/body_jobs.cc request/client_request.cc request/model_list.cc request/scan.cc
          response/cache_lookup.cc response/client_response.cc response/preview.cc response/relay_events.cc
          response/response_relay.cc
  DEPS aurora::base aurora::base_memory aurora::base_types aurora::cache aurora::crypto aurora::filter aurora::http
       aurora::http_headers aurora::http_payload aurora::http_response_writer aurora::objects_isolation aurora::proxy_admission
       aurora::proxy_settlement aurora::routing_auth aurora::routing_health aurora::routing_router
       aurora::telemetry_tracing aurora::translate_file_fetch aurora::translate_translator aurora::translate_protocols)
