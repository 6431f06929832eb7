aurora_test(reach_test SOURCES reach_test.cc DEPS aurora::routing_reach aurora::routing_reach_driver)
