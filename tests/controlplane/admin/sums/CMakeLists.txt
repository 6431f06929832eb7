aurora_test(sums_test SOURCES cells_test.cc DEPS aurora::admin_sums)
