aurora_test(responses_test SOURCES responses_test.cc DEPS aurora::proxy_exchange aurora::translate_response_store)
