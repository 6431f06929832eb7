aurora_module(process SOURCES memory_limit.cc process.cc
  DEPS aurora::base aurora::config PRIVATE_DEPS aurora::log CLI11::CLI11)
