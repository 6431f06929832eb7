aurora_fuzz(guard_fuzz
  SOURCES guard_fuzz.cc
  DEPS aurora::guardrails_engine
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
