aurora_fuzz(otlp_fuzz SOURCES otlp_fuzz.cc DEPS aurora::telemetry_otlp CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
