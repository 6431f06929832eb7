aurora_test(signin_test SOURCES server_test.cc
            DEPS aurora::signin_oauth aurora::http OpenSSL::Crypto nlohmann_json::nlohmann_json)
