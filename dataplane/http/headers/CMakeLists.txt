aurora_module(http_headers
  SOURCES allow_list.cc base_path.cc client_program.cc cors.cc endpoints.cc forwarded.cc google_paths.cc origin.cc
          request_id.cc
       signature.cc target.cc
  DEPS aurora::aws aurora::base aurora::crypto aurora::http aurora::base_memory aurora::base_types aurora::provider
       aurora::http_routes aurora::http_operations)
