aurora_module(proxy_exchange
  SOURCES delivery.cc dispatch.cc ending.cc exchange.cc filter_chain.cc hedging.cc intake.cc intake_body.cc
          intake_objects.cc pacing.cc state.cc tracer.cc workflow.cc
          attempts/attempts.cc attempts/errors.cc attempts/retry.cc attempts/target_defaults.cc attempts/text_calls.cc
          attempts/targets.cc attempts/upstream_request.cc
          request/body_edits.cc request/client_request.cc request/scan.cc
          response/cache_lookup.cc response/client_response.cc response/preview.cc response/relay_events.cc
          response/response_relay.cc
          self_service/key_info.cc self_service/key_page.cc self_service/self_service.cc
  DEPS aurora::base aurora::base_memory aurora::base_types aurora::cache aurora::crypto aurora::filter aurora::http
       aurora::http_headers aurora::http_payload aurora::http_response_writer aurora::objects_isolation aurora::proxy_admission
       aurora::proxy_settlement aurora::routing_auth aurora::routing_health aurora::routing_router
       aurora::telemetry_tracing aurora::translate_file_fetch aurora::translate_translator aurora::translate_protocols
       aurora::base_scan aurora::routing_capacity)
# The stages call each other for every request, so they must be in one unit.
set_target_properties(aurora_proxy_exchange PROPERTIES UNITY_BUILD_BATCH_SIZE 14)

# The self-service page, as a string literal.
file(READ self_service/key_page.html key_page)
file(CONFIGURE OUTPUT key_page.html.inc CONTENT "R\"html(@key_page@)html\"" @ONLY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS self_service/key_page.html)
target_include_directories(aurora_proxy_exchange PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
