aurora_module(openid
  SOURCES flow.cc jwt.cc
  DEPS aurora::base aurora::crypto
  PRIVATE_DEPS aurora::http nlohmann_json::nlohmann_json)
