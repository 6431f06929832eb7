aurora_test(exchange_test
  SOURCES admission_test.cc bedrock_test.cc cache_test.cc calls_test.cc endpoints_test.cc fallback_test.cc faults_test.cc
       gate_test.cc golden_player.cc golden_test.cc limits_test.cc metering_test.cc relay_test.cc retry_test.cc
       robustness_test.cc silence_test.cc split_test.cc steps_test.cc stream_test.cc trace_test.cc
       translation_test.cc why_failed_test.cc
  DEPS aurora::proxy_exchange ZLIB::ZLIB)
aurora_test(bodies_test SOURCES bodies_test.cc DEPS aurora::proxy_exchange ZLIB::ZLIB)
aurora_test(alias_targets_test SOURCES added_fallback_test.cc alias_targets_test.cc DEPS aurora::proxy_exchange)
aurora_test(pacing_test SOURCES conversations_test.cc first_content_test.cc pacing_test.cc silent_server_test.cc
  DEPS aurora::proxy_exchange)
aurora_test(native_route_test SOURCES native_route_test.cc DEPS aurora::proxy_exchange)
aurora_test(rules_test SOURCES rules_test.cc DEPS aurora::proxy_exchange ZLIB::ZLIB)
aurora_test(pipeline_test SOURCES accounts_test.cc budgets_test.cc callers_test.cc rig.cc targets_test.cc
  DEPS aurora::proxy_exchange)
aurora_test(exchange_parts_test SOURCES attempts_test.cc correction_memory_test.cc response_relay_test.cc
       stop_scan_test.cc
  DEPS aurora::proxy_exchange)
target_compile_definitions(exchange_test PRIVATE AURORA_GOLDEN_DIR="${CMAKE_CURRENT_SOURCE_DIR}/golden")
