aurora_test(policyfile_test SOURCES documents_test.cc form_test.cc yaml_test.cc DEPS aurora::policyfile)
