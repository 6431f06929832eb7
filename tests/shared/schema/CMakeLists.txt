aurora_test(schema_test PCH messages SOURCES schema_test.cc sum_test.cc usage_batch_test.cc DEPS aurora::schema aurora::proto)
