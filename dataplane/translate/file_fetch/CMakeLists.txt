aurora_module(translate_file_fetch
  SOURCES fetch.cc
  DEPS aurora::base aurora::crypto aurora::http aurora::base_memory aurora::base_types aurora::translate_ir
       aurora::filter)
