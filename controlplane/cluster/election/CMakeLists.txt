aurora_module(cluster_election
  SOURCES campaign.cc change_voters.cc config.cc disk.cc durable.cc election.cc follow.cc lead.cc lease.cc move_votes.cc
          node_state.cc peers.cc release.cc succession.cc timers.cc turn.cc vote.cc vote_wait.cc
  DEPS aurora::base)
