aurora_test(access_test PCH messages SOURCES rights_test.cc DEPS aurora::policy_rbac aurora::proto)
