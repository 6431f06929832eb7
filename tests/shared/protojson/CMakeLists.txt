aurora_test(protojson_test PCH messages SOURCES dates_test.cc protojson_test.cc DEPS aurora::protojson aurora::proto)
