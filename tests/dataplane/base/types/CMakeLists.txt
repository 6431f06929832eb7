aurora_test(model_test SOURCES estimates_test.cc findings_test.cc model_test.cc person_test.cc price_test.cc request_tags_test.cc
  effective_price_test.cc
  DEPS aurora::base_types)
