aurora_test(guard_test
            SOURCES asked_test.cc cached_test.cc clients.cc edits_test.cc escapes_test.cc files_test.cc
                    injection_test.cc obeyed_test.cc patterns_test.cc policy_test.cc prompt_test.cc readings_test.cc
                    recorder_test.cc shortcuts_test.cc stored_test.cc target_workflow_test.cc texts_test.cc
                    event_queue_test.cc spellings_test.cc translated_test.cc monitor_test.cc restoring_test.cc withholding_test.cc
                    recall_test.cc fallback_test.cc labels_test.cc
            DEPS aurora::proxy_exchange aurora::guardrails_engine)
