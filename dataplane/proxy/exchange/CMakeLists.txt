aurora_module(proxy_exchange
  SOURCES advance_cost.cc detour.cc ending.cc exchange.cc filter_chain.cc filter_detour.cc inputs.cc uploads.cc
          attempts/attempt_end.cc attempts/attempts.cc attempts/correcting.cc attempts/correction_memory.cc
          attempts/errors.cc attempts/fallback.cc attempts/native_route.cc attempts/quotas.cc attempts/race.cc
          attempts/skipped_targets.cc attempts/target.cc attempts/text_calls.cc attempts/upstream_request.cc
          request/body_edits.cc request/client_request.cc request/operation_rules.cc request/received_request.cc
          request/request_body.cc request/request_head.cc
          response/billing_terms.cc response/cache_diagnosis.cc response/cache_lookup.cc response/client_response.cc response/preview.cc
          response/relay_events.cc response/relay_secrets.cc response/response_relay.cc response/stop_scan.cc
          response/video_bill.cc
          stages/cache_search.cc stages/conclusion.cc stages/delivery.cc stages/dispatch.cc stages/hedging.cc
          stages/intake.cc stages/queue.cc stages/split_calls.cc stages/stored_objects.cc stages/translate.cc
          stages/workflow.cc
          stages/account/account_choice.cc stages/account/account_operation.cc stages/account/batch_upload.cc
          stages/model_call/cloud_mode.cc stages/model_call/model_call.cc stages/self_service/self_service.cc
          state/client_side.cc state/memory.cc state/waiting.cc
  DEPS aurora::base aurora::base_memory aurora::base_types aurora::cache aurora::crypto aurora::filter aurora::http
       aurora::http_headers aurora::http_payload aurora::http_response_writer aurora::objects_isolation aurora::proxy_admission
       aurora::proxy_settlement aurora::routing_auth aurora::routing_health aurora::routing_router
       aurora::telemetry_tracing aurora::translate_file_fetch aurora::translate_translator aurora::translate_protocols
       aurora::base_scan aurora::http_roles aurora::routing_capacity aurora::routing_retries aurora::proxy_self_service
       aurora::routing_detours aurora::translate_clouds aurora::http_operations)
# Every request passes the stages, so they must be in one unit with the pipeline.
