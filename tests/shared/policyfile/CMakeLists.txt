aurora_test(policyfile_test SOURCES dependents_test.cc documents_test.cc form_test.cc spaces_test.cc yaml_test.cc
            DEPS aurora::policyfile)
