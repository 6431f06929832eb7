aurora_module(routing_detours SOURCES detours.cc table.cc
  DEPS aurora::base aurora::base_types aurora::routing_health aurora::routing_router)
