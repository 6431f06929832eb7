# Which tests run under the sanitizers. CI has the label `parsers` and the target `parser_tests`. The label `core`
# and the target `core_tests` are for a quick run by hand. The soak rows asan and tsan run all tests.
include_guard()

# The tests of the modules that parse what clients, providers, peers and files supply. Every fuzzer's corpus joins them.
set(AURORA_PARSER_TESTS
    base_test config_test http_test litellm_test openid_test policyfile_test protojson_test s3_test time_zone_test
    scan_test heads_test llm_test routes_test regex_test clouds_test dialect_test mcp_test websocket_codec_test
    gossipwire_test sync_codec_test)
# ASan and UBSan: the code that reads bytes from clients, providers and peers, and the pure cores.
set(AURORA_ASAN_CORE_FOLDERS
    "^tests/(shared|dataplane|controlplane/(gossip/(wire|swim)|cluster/election|policy/(kinds|replication)))(/|$)")
set(AURORA_ASAN_SLOW_TESTS gossipwire_bounds_test server_swap_test snapshot_test)
# TSan: the modules that hand data from one thread to another.
set(AURORA_TSAN_CORE_TESTS backup_test log_test metering_test otlp_test quota_test rolepage_test services_test uv_test)

if(AURORA_SANITIZE AND AURORA_TESTS)
  add_custom_target(core_tests)
  add_custom_target(parser_tests)
endif()

function(aurora_is_core_test name out)
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  set(core OFF)
  if(AURORA_SANITIZE STREQUAL "thread")
    if(name IN_LIST AURORA_TSAN_CORE_TESTS)
      set(core ON)
    endif()
  elseif(AURORA_SANITIZE AND folder MATCHES "${AURORA_ASAN_CORE_FOLDERS}" AND NOT name IN_LIST AURORA_ASAN_SLOW_TESTS)
    set(core ON)
  endif()
  set(${out} ${core} PARENT_SCOPE)
endfunction()
