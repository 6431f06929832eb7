aurora_test(routes_test SOURCES table_test.cc DEPS aurora::http_headers aurora::http_routes)
