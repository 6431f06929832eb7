aurora_module(policyfile PCH messages
  SOURCES dependents.cc documents.cc form.cc provisional.cc schema.cc spaces.cc yaml.cc
  DEPS aurora::base aurora::config aurora::http aurora::proto aurora::protojson aurora::schema
       aurora::json
  PRIVATE_DEPS yaml-cpp)
