aurora_module(replication_sim_world
  SOURCES by_hand.cc disk.cc invariants.cc node.cc scenarios.cc undoing_admin.cc world.cc
       ${PROJECT_SOURCE_DIR}/tests/support/faulty_vfs.cc
  DEPS aurora::changes_undo aurora::policy_kinds aurora::policy_replication aurora::policy_store SQLite3::SQLite3)
aurora_test(replication_sim_test
            SOURCES replication_sim_test.cc
            DEPS aurora::replication_sim_world
            LABELS unit
            COST 100)
aurora_binary(replication-sim SOURCES main.cc DEPS aurora::replication_sim_world)
aurora_tune_test_program(replication-sim)
set_target_properties(replication-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
aurora_sample_seeds(replication-sim --seeds 10)
