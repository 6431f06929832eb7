aurora_module(faults SOURCES faults.cc DEPS aurora::base)
