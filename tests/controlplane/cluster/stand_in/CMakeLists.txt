aurora_test(stand_in_test SOURCES stand_in_test.cc DEPS aurora::cluster_stand_in)
