aurora_fuzz(clouds_fuzz
  SOURCES clouds_fuzz.cc
  DEPS aurora::translate_clouds
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
