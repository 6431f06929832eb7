aurora_module(cluster_stand_in SOURCES diagnosis.cc stand_in.cc DEPS aurora::base)
