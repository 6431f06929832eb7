aurora_fuzz(sse_fuzz SOURCES sse_fuzz.cc DEPS aurora::http_payload CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
