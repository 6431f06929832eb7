aurora_module(yaml SOURCES spaces.cc tree.cc DEPS aurora::base PRIVATE_DEPS yaml-cpp)
