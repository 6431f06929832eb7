aurora_module(translate_anthropic
  SOURCES answer_reader.cc answer_writer.cc client_tools.cc decisions.cc errors.cc plan.cc protocol.cc
       request_reader.cc request_writer.cc
  DEPS aurora::base_memory aurora::translate_ir aurora::base aurora::http_payload)
