aurora_module(policyfile PCH messages
  SOURCES dependents.cc documents.cc form.cc hints.cc mistakes.cc provisional.cc request.cc schema.cc variables.cc
       yaml.cc
  DEPS aurora::base aurora::config aurora::http aurora::proto aurora::protojson aurora::schema
       aurora::json aurora::yaml
  PRIVATE_DEPS aurora::fields)
