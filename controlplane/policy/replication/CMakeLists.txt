aurora_module(policy_replication
  SOURCES anti_entropy.cc frame_check.cc hlc.cc member_set.cc peer_session.cc replicator.cc row.cc standing.cc
  DEPS aurora::base)
