aurora_test(protojson_test SOURCES dates_test.cc protojson_test.cc DEPS aurora::protojson aurora::proto)
