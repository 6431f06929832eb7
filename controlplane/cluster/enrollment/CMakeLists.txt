aurora_module(cluster_enrollment SOURCES invitations.cc nodes.cc renewal.cc DEPS aurora::base aurora::crypto aurora::proto)
