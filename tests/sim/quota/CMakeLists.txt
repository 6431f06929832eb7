aurora_module(quota_sim_world SOURCES history.cc laws.cc measure.cc world.cc DEPS aurora::limits_ledger)
aurora_test(quota_sim_test SOURCES quota_sim_test.cc DEPS aurora::quota_sim_world LABELS unit COST 10)
aurora_binary(quota-sim SOURCES main.cc DEPS aurora::quota_sim_world)
set_target_properties(quota-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
