aurora_module(cluster_roster
  SOURCES admission.cc complaints.cc founding.cc founding_reasons.cc health.cc nearest.cc ready_nodes.cc
          clones.cc former_members.cc review.cc rivals.cc roster.cc sightings.cc types.cc versions.cc
  DEPS aurora::base aurora::faults)
