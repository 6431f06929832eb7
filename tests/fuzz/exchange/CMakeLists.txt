aurora_fuzz(exchange_fuzz SOURCES exchange_fuzz.cc DEPS aurora::proxy_exchange
            CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
