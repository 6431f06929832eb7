aurora_test(admission_test SOURCES model_history_test.cc admission_test.cc DEPS aurora::proxy_admission)
