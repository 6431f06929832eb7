aurora_test(pacer_test SOURCES pacer_test.cc DEPS aurora::routing_pacing)
