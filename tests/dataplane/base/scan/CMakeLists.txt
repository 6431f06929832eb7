aurora_test(scan_test SOURCES scan_test.cc DEPS aurora::base_scan)
