aurora_test(causes_test SOURCES cache_misses_test.cc cost_change_test.cc DEPS aurora::admin_causes)
