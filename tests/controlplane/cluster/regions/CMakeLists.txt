aurora_test(regions_test SOURCES traffic_test.cc DEPS aurora::cluster_regions)
