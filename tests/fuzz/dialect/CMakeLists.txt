aurora_fuzz(dialect_fuzz
  SOURCES dialect_fuzz.cc
  DEPS aurora::translate_translator
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
