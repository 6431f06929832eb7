aurora_test(model_test SOURCES model_test.cc person_test.cc price_test.cc DEPS aurora::base_types)
