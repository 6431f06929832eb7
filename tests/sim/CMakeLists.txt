aurora_module(membership_sim_world
  SOURCES faults.cc healing.cc invariants.cc spread.cc steady.cc table.cc world.cc
  DEPS aurora::gossip_swim)
aurora_test(membership_sim_test SOURCES sim_test.cc DEPS aurora::membership_sim_world LABELS unit)
aurora_binary(membership-sim SOURCES main.cc DEPS aurora::membership_sim_world)
aurora_tune_test_program(membership-sim)
set_target_properties(membership-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
add_subdirectory(replication)
add_subdirectory(election)
add_subdirectory(quota)
add_subdirectory(connection)
add_subdirectory(day)
add_subdirectory(capacity)
add_subdirectory(services)
