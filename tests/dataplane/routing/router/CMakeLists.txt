aurora_test(routing_test SOURCES route_test.cc DEPS aurora::routing_router)
