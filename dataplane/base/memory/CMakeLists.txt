aurora_module(base_memory DEPS aurora::base)
