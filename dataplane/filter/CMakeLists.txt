aurora_module(filter SOURCES model_name.cc
              DEPS aurora::base aurora::http_payload aurora::base_memory aurora::base_types aurora::http_routes)
