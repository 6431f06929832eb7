aurora_module(translate_gemini
  SOURCES answer_reader.cc answer_writer.cc decisions.cc embeddings.cc errors.cc interactions.cc protocol.cc request_reader.cc
       request_writer.cc
  DEPS aurora::base_memory aurora::translate_ir aurora::http_payload)
