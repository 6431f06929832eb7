aurora_test(regex_test SOURCES prefilter_test.cc DEPS aurora::guardrails_regex)
