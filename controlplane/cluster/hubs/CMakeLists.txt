aurora_module(cluster_hubs SOURCES directory.cc plan.cc role.cc uplinks.cc DEPS aurora::base)
