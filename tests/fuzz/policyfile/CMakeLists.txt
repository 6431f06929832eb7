aurora_fuzz(policyfile_fuzz
  SOURCES policyfile_fuzz.cc
  DEPS aurora::litellm aurora::policyfile nlohmann_json::nlohmann_json
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
