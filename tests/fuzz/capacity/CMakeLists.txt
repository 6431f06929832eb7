aurora_fuzz(capacity_fuzz SOURCES capacity_fuzz.cc DEPS aurora::routing_pacing aurora::http_payload
            CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
