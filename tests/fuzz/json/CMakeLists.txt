aurora_fuzz(json_fuzz SOURCES json_fuzz.cc DEPS aurora::http_payload CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
