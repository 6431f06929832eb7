aurora_module(admin_sums
  SOURCES cells.cc grouping.cc intervals.cc latencies.cc rollups.cc words.cc
  DEPS aurora::base)
