aurora_module(cluster_hubs SOURCES directory.cc plan.cc recent.cc restore.cc role.cc uplinks.cc DEPS aurora::base)
