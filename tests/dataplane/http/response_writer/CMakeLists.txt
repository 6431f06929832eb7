aurora_test(answer_test SOURCES answer_writer_test.cc DEPS aurora::http_response_writer aurora::translate_protocols)
