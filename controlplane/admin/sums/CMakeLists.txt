aurora_module(admin_sums
  SOURCES cells.cc grouping.cc intervals.cc latencies.cc
  DEPS aurora::base)
