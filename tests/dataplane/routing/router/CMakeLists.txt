aurora_test(routing_test SOURCES route_test.cc DEPS aurora::http_headers aurora::routing_router)
