aurora_module(process SOURCES cgroup.cc cpu_limit.cc ip_families.cc memory_limit.cc process.cc secret_watch.cc
  DEPS aurora::base aurora::config PRIVATE_DEPS aurora::log aurora::rolepage CLI11::CLI11)
