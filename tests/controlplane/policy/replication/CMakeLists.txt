aurora_test(replication_test
  SOURCES golden_test.cc hlc_test.cc leaves_sim_test.cc leaves_test.cc replicator_test.cc row_test.cc
  DEPS aurora::cluster_hubs aurora::policy_replication)
target_compile_definitions(replication_test PRIVATE AURORA_GOLDEN_DIR="${CMAKE_CURRENT_SOURCE_DIR}/golden")
