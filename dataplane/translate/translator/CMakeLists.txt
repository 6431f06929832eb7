aurora_module(translate_translator
  SOURCES answer_translator.cc count.cc embeddings.cc errors.cc files.cc relay.cc translate.cc translation.cc
  DEPS aurora::translate_anthropic aurora::translate_bedrock aurora::translate_cohere aurora::crypto
       aurora::translate_gemini aurora::http aurora::http_payload aurora::base_memory aurora::translate_ir
       aurora::translate_openai aurora::provider aurora::base_types aurora::filter aurora::http_routes)
