aurora_test(responses_test SOURCES fetch_test.cc responses_test.cc
            DEPS aurora::proxy_exchange aurora::translate_response_store)
