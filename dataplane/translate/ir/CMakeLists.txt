aurora_module(translate_ir
  SOURCES answer.cc fields.cc json.cc json_writer.cc losses.cc models.cc names.cc schema.cc text.cc thinking.cc
  DEPS aurora::base aurora::crypto aurora::base_memory aurora::provider
  PRIVATE_DEPS simdjson::simdjson)
