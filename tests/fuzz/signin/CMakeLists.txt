aurora_fuzz(signin_fuzz SOURCES signin_fuzz.cc DEPS aurora::signin_oauth aurora::config
            CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
