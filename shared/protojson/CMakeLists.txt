aurora_module(protojson PCH messages
  SOURCES dates.cc from_json.cc parse.cc schema.cc time.cc to_json.cc typed.cc valid_text.cc zeros.cc
  DEPS aurora::base nlohmann_json::nlohmann_json
  PRIVATE_DEPS aurora::crypto aurora::config aurora::fields aurora::http aurora::proto)
