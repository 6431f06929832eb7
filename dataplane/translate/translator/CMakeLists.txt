aurora_module(translate_translator
  SOURCES answer_translator.cc count.cc embeddings.cc errors.cc files.cc fit.cc relay.cc target_defaults.cc translate.cc
          mixed_request.cc translation.cc translation_native.cc vendor_fields.cc
          context_room.cc correct.cc diagnose.cc dropped_fields.cc null_fields.cc request_media.cc system_role.cc
          embedding_parts.cc google_requests.cc translation_media.cc
  DEPS aurora::http_payload aurora::base_memory aurora::translate_ir aurora::provider aurora::base_types aurora::filter
       aurora::http_routes aurora::translate_protocols aurora::base_scan aurora::http aurora::translate_clouds
       aurora::translate_media)
