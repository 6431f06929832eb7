aurora_module(proxy_handler SOURCES event_reader.cc handler.cc
  DEPS aurora::base aurora::base_memory aurora::base_types aurora::http aurora::http_headers aurora::http_payload
       aurora::http_routes aurora::proxy_admission aurora::proxy_exchange aurora::proxy_settlement aurora::routing_auth)
