aurora_module(connection_sim_world
  SOURCES client.cc client_formats.cc coverage.cc history.cc invariants.cc kernel.cc limits.cc node.cc playback.cc
          capacity_invariants.cc disguises.cc policy.cc provider_formats.cc scenario.cc servers.cc sickness.cc world.cc
          access/access_world.cc access/checks.cc access/control.cc access/plan.cc access/providers.cc
  DEPS aurora::server_downstream)

# An object precedes all libraries, so its definitions win over those of shared/uv. That library stays in the program
# for the classes that are not simulated.
add_library(connection_sim_uv OBJECT simulated_uv.cc)
target_link_libraries(connection_sim_uv PUBLIC aurora::connection_sim_world PRIVATE aurora_flags)
aurora_tune_test_program(connection_sim_uv)
target_link_options(connection_sim_uv INTERFACE LINKER:--allow-multiple-definition)

aurora_test(connection_sim_test SOURCES connection_sim_test.cc DEPS connection_sim_uv LABELS unit COST 15)
aurora_binary(connection-sim SOURCES main.cc DEPS connection_sim_uv)
aurora_tune_test_program(connection-sim)
set_target_properties(connection-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
aurora_sample_seeds(connection-sim --seeds 100)
