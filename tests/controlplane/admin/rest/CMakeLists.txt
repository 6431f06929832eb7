aurora_test(admin_rest_test PCH messages
  SOURCES backups_test.cc dummy_kind_test.cc entities_test.cc face_test.cc files_test.cc openapi_test.cc
       session_test.cc sign_in_test.cc tokens_test.cc
  DEPS aurora::admin_rest aurora::crypto aurora::policy_kinds aurora::proto aurora::tls OpenSSL::SSL OpenSSL::Crypto
       nlohmann_json::nlohmann_json Threads::Threads)
