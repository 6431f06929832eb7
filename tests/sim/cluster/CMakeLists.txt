if(AURORA_GRPC_FREE)
  return()
endif()

aurora_module(cluster_sim_world PCH messages
  SOURCES advice.cc bucket.cc bucket_invariants.cc bucket_service.cc control_plane.cc data_plane.cc diskless_cluster.cc
          fiber.cc history.cc invariants.cc kernel.cc machine.cc network.cc operator.cc peer_port.cc
          random_bucket_history.cc random_deployments.cc random_history.cc scale.cc settings_file.cc spending.cc world.cc
  DEPS aurora::bucket_driver aurora::channel aurora::cluster_installation aurora::cluster_node
       aurora::cluster_policy_sync aurora::cluster_transport aurora::gossip_driver
       aurora::log aurora::policy_store aurora::routing_reach_driver aurora::server_role aurora::startup_policy)
target_compile_definitions(aurora_cluster_sim_world PRIVATE AURORA_VERSION="${AURORA_VERSION}")

# An object precedes all libraries, so its definitions win over theirs.
add_library(cluster_sim_system OBJECT simulated_grpc.cc simulated_loop.cc simulated_sockets.cc simulated_system.cc)
target_link_libraries(cluster_sim_system PUBLIC aurora::cluster_sim_world PRIVATE aurora_flags)
aurora_tune_test_program(cluster_sim_system)
target_link_options(cluster_sim_system INTERFACE LINKER:--allow-multiple-definition)

aurora_binary(cluster-sim SOURCES main.cc DEPS cluster_sim_system)
aurora_tune_test_program(cluster-sim)
set_target_properties(cluster-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
aurora_sample_seeds(cluster-sim --seeds 120)

aurora_test(cluster_sim_test PCH messages
  SOURCES addresses_test.cc
          cordon_test.cc failover_test.cc former_test.cc region_test.cc scenario.cc simulator_test.cc stranger_test.cc
          calls_test.cc gossip_keys_test.cc joining_test.cc leaf_test.cc leaving_test.cc limits_test.cc metrics_test.cc
          peer_paths_test.cc roles_test.cc status_test.cc voters_test.cc yielding_test.cc
  DEPS cluster_sim_system LABELS unit COST 15)
aurora_test(bucket_sim_test PCH messages SOURCES bucket_deployment_test.cc bucket_faults_test.cc bucket_silence_test.cc
           bucket_start_test.cc succession_test.cc scenario.cc
  DEPS cluster_sim_system LABELS unit COST 15)
