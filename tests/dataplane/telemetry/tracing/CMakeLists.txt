aurora_test(telemetry_test
  SOURCES batch_test.cc context_test.cc metrics_test.cc spans_test.cc
  DEPS aurora::telemetry_tracing)
