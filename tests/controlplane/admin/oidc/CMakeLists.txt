aurora_test(oidc_test SOURCES roles_test.cc DEPS aurora::admin_oidc nlohmann_json::nlohmann_json)
