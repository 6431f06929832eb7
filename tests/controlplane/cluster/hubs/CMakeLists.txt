aurora_test(hubs_test
  SOURCES capacity_test.cc directory_test.cc outage_sim_test.cc plan_test.cc rank_test.cc
          restore_test.cc shares_sim_test.cc shares_test.cc sim_test.cc
  DEPS aurora::cluster_hubs aurora::policy_replication)
# These simulate many histories, and the soak run takes the outages through thousands.
if(NOT AURORA_SANITIZE)
  set_source_files_properties(outage_sim_test.cc shares_sim_test.cc
                              PROPERTIES COMPILE_OPTIONS -O1 SKIP_PRECOMPILE_HEADERS ON)
endif()
