aurora_fuzz(scan_fuzz SOURCES scan_fuzz.cc DEPS aurora::base aurora::base_scan aurora::guardrails_regex
            CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
