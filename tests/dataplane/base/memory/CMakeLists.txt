aurora_test(memory_test SOURCES buffer_test.cc DEPS aurora::base_memory)
