aurora_test(memory_test SOURCES body_budget_test.cc buffer_test.cc poison_test.cc DEPS aurora::base_memory)
