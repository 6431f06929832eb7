aurora_test(policy_test SOURCES jwt_reader_test.cc model_rules_test.cc policy_test.cc
            DEPS aurora::routing_auth OpenSSL::Crypto nlohmann_json::nlohmann_json)
