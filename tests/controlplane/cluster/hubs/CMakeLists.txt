aurora_test(hubs_test SOURCES directory_test.cc outage_sim_test.cc plan_test.cc restore_test.cc sim_test.cc
  DEPS aurora::cluster_hubs aurora::policy_replication)
