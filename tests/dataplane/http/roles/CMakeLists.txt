aurora_test(roles_test SOURCES roles_test.cc DEPS aurora::http_roles)
