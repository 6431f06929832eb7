aurora_test(dialect_test
            SOURCES answer_test.cc bedrock_test.cc bounds_test.cc capabilities_test.cc cases_test.cc chat_test.cc
                    cohere_test.cc embeddings_test.cc files_test.cc json_test.cc losses_test.cc outcome_test.cc
                    request_test.cc stream_test.cc thinking_test.cc
            DEPS aurora::translate_translator)
aurora_test(correct_test SOURCES context_room_test.cc correct_test.cc servable_test.cc DEPS aurora::translate_translator)
