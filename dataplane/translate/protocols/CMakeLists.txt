aurora_module(translate_protocols
  SOURCES table.cc
  DEPS aurora::base aurora::http_payload aurora::translate_ir aurora::translate_anthropic aurora::translate_bedrock
       aurora::translate_cohere aurora::translate_gemini aurora::translate_openai)
