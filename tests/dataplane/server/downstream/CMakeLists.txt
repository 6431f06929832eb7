aurora_module(server_harness SOURCES harness.cc DEPS aurora::server_downstream)
aurora_test(server_test SOURCES early_answer_test.cc fault_test.cc provider_watch_test.cc relay_test.cc rest_test.cc
            reuse_test.cc running_test.cc side_call_test.cc side_calls_test.cc
            DEPS aurora::server_harness LABELS integration)
aurora_test(server_tls_test
            SOURCES tls_test.cc
            DEPS aurora::server_harness aurora::rolepage OpenSSL::SSL OpenSSL::Crypto
            LABELS integration)
aurora_test(server_failover_test
            SOURCES forward_test.cc gate_test.cc nearest_test.cc
            DEPS aurora::server_harness aurora::rolepage
            LABELS integration)
aurora_test(server_swap_test
            SOURCES swap_test.cc
            DEPS aurora::server_harness aurora::snapshot_builder aurora::proto
            LABELS integration)
# This test replaces malloc, and so do the sanitizers.
if(NOT AURORA_SANITIZE)
  aurora_test(server_malloc_test SOURCES malloc_test.cc DEPS aurora::server_harness LABELS integration)
endif()
