aurora_module(cluster_ca_keeper SOURCES files.cc keeper.cc settings.cc DEPS aurora::config aurora::cluster_enrollment)
