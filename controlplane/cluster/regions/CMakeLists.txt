aurora_module(cluster_regions SOURCES findings.cc reports.cc traffic.cc DEPS aurora::base PRIVATE_DEPS absl::strings)
