aurora_fuzz(admin_fuzz
  SOURCES admin_fuzz.cc
  DEPS aurora::admin_rest aurora::policy_kinds aurora::proto aurora::protojson nlohmann_json::nlohmann_json
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
