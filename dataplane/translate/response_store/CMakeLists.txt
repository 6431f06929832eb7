aurora_module(translate_response_store
  SOURCES fetch.cc keep_step.cc store.cc
  DEPS aurora::base aurora::base_memory aurora::base_types aurora::translate_ir aurora::translate_openai aurora::filter
       aurora::http_routes)
