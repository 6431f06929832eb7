# The simulator has one thread, and switches stacks in a way that ThreadSanitizer cannot follow.
if(AURORA_SANITIZE MATCHES "thread")
  return()
endif()
aurora_module(services_sim_world PCH messages
  SOURCES control_plane.cc data_plane.cc histories.cc invariants.cc network.cc scheduler.cc world.cc
  DEPS aurora::admin_services aurora::limits_calendar)
aurora_test(services_sim_test SOURCES services_sim_test.cc DEPS aurora::services_sim_world LABELS unit COST 5)
aurora_binary(services-sim SOURCES main.cc DEPS aurora::services_sim_world)
aurora_tune_test_program(services-sim)
set_target_properties(services-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
