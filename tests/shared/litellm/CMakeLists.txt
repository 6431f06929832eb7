aurora_test(litellm_test SOURCES forms_test.cc litellm_test.cc meaning_test.cc prices_test.cc report_test.cc
  DEPS aurora::litellm)
