aurora_test(cache_test SOURCES lru_test.cc request_test.cc response_test.cc use_test.cc
            DEPS aurora::http_headers aurora::cache)
