aurora_module(litellm PCH messages SOURCES deployments.cc import.cc keys.cc settings.cc
              DEPS aurora::policyfile PRIVATE_DEPS aurora::crypto aurora::protojson)
