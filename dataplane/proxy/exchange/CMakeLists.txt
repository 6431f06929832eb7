aurora_module(proxy_exchange
  SOURCES delivery.cc detour.cc dispatch.cc ending.cc exchange.cc filter_chain.cc filter_detour.cc hedging.cc intake.cc
          advance_cost.cc batch_upload.cc intake_account.cc
          intake_body.cc intake_cloud.cc intake_objects.cc native_route.cc pacing.cc state.cc uploads.cc workflow.cc
          attempts/attempts.cc attempts/errors.cc attempts/fallback.cc attempts/text_calls.cc attempts/upstream_request.cc
          attempts/correcting.cc attempts/correction_memory.cc
          request/body_edits.cc request/client_request.cc request/operation_rules.cc request/scan.cc
          response/cache_lookup.cc response/client_response.cc response/preview.cc response/relay_events.cc
          response/billing_terms.cc response/relay_secrets.cc response/video_bill.cc
          response/response_relay.cc self_service.cc skipped_targets.cc
  DEPS aurora::base aurora::base_memory aurora::base_types aurora::cache aurora::crypto aurora::filter aurora::http
       aurora::http_headers aurora::http_payload aurora::http_response_writer aurora::objects_isolation aurora::proxy_admission
       aurora::proxy_settlement aurora::routing_auth aurora::routing_health aurora::routing_router
       aurora::telemetry_tracing aurora::translate_file_fetch aurora::translate_translator aurora::translate_protocols
       aurora::base_scan aurora::http_roles aurora::routing_capacity aurora::routing_retries aurora::proxy_self_service
       aurora::routing_detours aurora::translate_clouds aurora::http_operations)
# The stages call each other for every request, so they must be in one unit.
