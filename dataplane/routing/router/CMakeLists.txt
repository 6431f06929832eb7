aurora_module(routing_router
  SOURCES cloud_names.cc inputs.cc models.cc named.cc nearest.cc orders.cc route.cc
  DEPS aurora::base aurora::base_types aurora::routing_auth aurora::routing_health aurora::http aurora::http_payload
       absl::flat_hash_set aurora::http_routes aurora::translate_media aurora::translate_protocols)
