aurora_module(guardrails_remote
  SOURCES api.cc batch.cc bedrock.cc chat_models.cc chunks.cc finding.cc moderation.cc presidio.cc request.cc scan.cc
       attempts.cc webhook.cc
  DEPS aurora::base aurora::base_json aurora::base_types aurora::crypto aurora::filter aurora::guardrails_pii
       aurora::http aurora::http_headers aurora::http_routes aurora::provider aurora::translate_translator
       aurora::routing_health)
