aurora_test(explain_test SOURCES explain_test.cc providers_test.cc DEPS aurora::proxy_explain)
