if(NOT AURORA_GRPC_FREE)
  aurora_test(metrics_page_test SOURCES metrics_page_test.cc metric_sources.cc
    DEPS aurora::controlplane aurora::dataplane aurora::cluster_parts aurora::admin_login_throttle OpenSSL::SSL)
  target_compile_definitions(metrics_page_test PRIVATE AURORA_METRICS_MD="${PROJECT_SOURCE_DIR}/docs/reference/metrics.md")
endif()

aurora_test(providers_page_test SOURCES providers_page_test.cc DEPS aurora::http_headers aurora::routing_router)
target_compile_definitions(providers_page_test PRIVATE AURORA_DOCS="${PROJECT_SOURCE_DIR}/docs/reference")

aurora_test(kind_table_test SOURCES kinds_test.cc DEPS aurora::base)
target_compile_definitions(kind_table_test
  PRIVATE AURORA_DASHBOARD_KINDS="${PROJECT_SOURCE_DIR}/controlplane/dashboard/src/policy/kinds.ts")

add_test(NAME error_codes_test COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/error_codes_test.py)
set_tests_properties(error_codes_test PROPERTIES LABELS lint)

add_test(NAME policy_page_test COMMAND Python3::Interpreter -B ${PROJECT_SOURCE_DIR}/tools/policy-reference --check)
set_tests_properties(policy_page_test PROPERTIES LABELS lint)

add_test(NAME site COMMAND Python3::Interpreter -B ${PROJECT_SOURCE_DIR}/tools/site)
set_tests_properties(site PROPERTIES LABELS tools)
