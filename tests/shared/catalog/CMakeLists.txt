aurora_test(catalog_test SOURCES catalog_test.cc DEPS aurora::catalog aurora::policy_kinds)
