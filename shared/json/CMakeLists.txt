aurora_module(json SOURCES parse.cc DEPS nlohmann_json::nlohmann_json)
