aurora_test(pool_test SOURCES pool_test.cc DEPS aurora::routing_pool)
