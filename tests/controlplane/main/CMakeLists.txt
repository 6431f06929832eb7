aurora_test(certificate_ends_test SOURCES background_test.cc certificate_ends_test.cc export_watch_test.cc
            DEPS aurora::main_parts OpenSSL::SSL OpenSSL::Crypto)
if(NOT AURORA_GRPC_FREE)
  aurora_test(controlplane_test PCH messages
              SOURCES agreement_test.cc controlplane_test.cc field_merge_test.cc startup_decision_test.cc
              LABELS integration
              DEPS aurora::startup_policy
                   aurora::admin_handlers aurora::policy_kinds aurora::proto aurora::uv Threads::Threads)
  target_compile_definitions(controlplane_test PRIVATE AURORA_CONTROLPLANE="$<TARGET_FILE:aurora-controlplane>")
  add_dependencies(controlplane_test aurora-controlplane)
endif()
