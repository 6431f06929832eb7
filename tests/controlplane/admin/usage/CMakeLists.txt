aurora_test(traffic_test SOURCES totals_test.cc worker_test.cc DEPS aurora::admin_usage aurora::schema)
