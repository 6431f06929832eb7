aurora_fuzz(sessions_fuzz SOURCES sessions_fuzz.cc DEPS aurora::limits_driver
            CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
