aurora_test(pii_test SOURCES pii_test.cc DEPS aurora::guardrails_engine aurora::guardrails_pii)
target_compile_definitions(pii_test PRIVATE AURORA_PII_DIR="${CMAKE_CURRENT_SOURCE_DIR}/tables")
