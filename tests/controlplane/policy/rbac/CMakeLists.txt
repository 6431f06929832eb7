aurora_test(access_test SOURCES rights_test.cc DEPS aurora::policy_rbac aurora::proto)
