aurora_module(http_response_writer
  SOURCES answer_writer.cc
  DEPS aurora::base aurora::http aurora::http_payload aurora::base_memory)
