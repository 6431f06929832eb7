aurora_test(routes_test SOURCES metering_test.cc table_test.cc
            DEPS aurora::http_headers aurora::http_routes aurora::proxy_exchange)
