aurora_module(cluster_roster
  SOURCES admission.cc complaints.cc founding.cc founding_reasons.cc health.cc nearest.cc ready_nodes.cc
          review.cc roster.cc types.cc
  DEPS aurora::base)
