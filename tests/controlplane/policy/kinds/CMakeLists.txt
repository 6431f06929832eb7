aurora_test(kinds_test SOURCES entity_kinds_test.cc last_good_test.cc resolve_test.cc sign_out_test.cc
            validate_test.cc DEPS aurora::policy_kinds aurora::proto aurora::schema)
