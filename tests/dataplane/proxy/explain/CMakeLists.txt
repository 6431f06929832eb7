aurora_test(explain_test SOURCES agreement_test.cc drawn.cc explain_test.cc providers_test.cc
  DEPS aurora::plan_replay aurora::proxy_explain)
