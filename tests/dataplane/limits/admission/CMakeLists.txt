aurora_test(charges_test SOURCES charges_test.cc DEPS aurora::limits_admission)
