aurora_test(metering_test
  SOURCES reprice_test.cc ring_test.cc secrets_test.cc tag_bounds_test.cc texts_test.cc writer_test.cc
  DEPS aurora::telemetry_metering aurora::schema aurora::sqlite Threads::Threads)
