aurora_test(transcript_test SOURCES excerpt_test.cc transcript_test.cc DEPS aurora::guardrails_content)
