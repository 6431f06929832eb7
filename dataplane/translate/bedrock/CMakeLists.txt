aurora_module(translate_bedrock
  SOURCES answer_reader.cc answer_writer.cc decisions.cc embeddings.cc errors.cc protocol.cc request_reader.cc
       request_writer.cc
  DEPS aurora::translate_anthropic aurora::http_payload aurora::base_memory aurora::translate_ir
       aurora::translate_cohere aurora::provider)
