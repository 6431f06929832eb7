aurora_fuzz(agent_settings_fuzz SOURCES agent_settings_fuzz.cc DEPS aurora::client_settings nlohmann_json::nlohmann_json
            CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
