aurora_module(routing_pool
  SOURCES lease.cc servers.cc silence.cc states.cc timing.cc watch.cc
  DEPS aurora::base aurora::base_types aurora::routing_health)
