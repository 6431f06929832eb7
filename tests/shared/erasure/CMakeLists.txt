aurora_test(erasure_test SOURCES log_eraser_test.cc selection_test.cc DEPS aurora::erasure aurora::proto)
