aurora_test(protocols_test SOURCES table_test.cc DEPS aurora::http_routes aurora::translate_protocols)
