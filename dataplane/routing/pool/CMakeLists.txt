aurora_module(routing_pool SOURCES servers.cc DEPS aurora::base aurora::base_types aurora::routing_health)
