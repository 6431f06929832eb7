aurora_fuzz(websocket_fuzz SOURCES websocket_fuzz.cc DEPS aurora::websocket_codec
            CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
