aurora_module(http_payload
  SOURCES completion.cc conversation.cc delta_shape.cc echoes.cc error_text.cc errors.cc failure_class.cc
       error_scan.cc event_facts.cc form_parts.cc frame.cc secret_mask.cc skeleton.cc
       json_members.cc json_outline.cc json_parser.cc json_scan.cc json_skip.cc multipart.cc opening.cc
       service_tier.cc sse.cc token_estimate.cc media.cc audio_length.cc unit_count.cc usage.cc usage_report.cc usage_scan.cc
  DEPS aurora::base aurora::http aurora::base_memory aurora::base_scan aurora::base_types
  PRIVATE_DEPS simdjson::simdjson)
