// VoterChanges: the leader's decisions about who votes: an operator's changes, growth, spreading over zones, and the
// votes of nodes that stop or are gone. Source: docs/internals/failover.md.
// Thread: the election's owner. Bounds: kSlotsMax. Errors: a change that is not possible now returns a Status and
// changes nothing. Always: a change concerns one voter, and starts from a config of this term that a quorum holds.
#pragma once

#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "controlplane/cluster/election/node_state.h"

namespace aurora::election {

class VoterChanges {
 public:
  explicit VoterChanges(NodeState& node) : node_(node) {}
  VoterChanges(const VoterChanges&) = delete;
  VoterChanges& operator=(const VoterChanges&) = delete;

  void StampConfig(Instant now);
  bool ConfigOnQuorum() const;
  // Makes the next change that is due, if any.
  void Advance(Instant now, Outbox& out);
  absl::Status Add(Instant now, std::string_view a, std::string_view b, Outbox& out);
  absl::Status Remove(Instant now, std::string_view a, std::string_view b, Outbox& out);
  absl::Status HandOver(Instant now, std::string_view node_id, Outbox& out);
  absl::Status PassVoteOn(Instant now, Outbox& out);
  bool VoteNeeded(Instant now, const Uid& uid) const;

  // Whether a member could get a vote from one of several voters, for all that a node knows without leading.
  bool HasMemberWithoutVote() const;
  // Returns the best such member that is ready and stays, or null.
  const Peer* NewSuccessor(Instant now) const;
  // Whether a leader that stops has a node to hand over to, now or after a change of the voters.
  bool AwaitsSuccessor(Instant now) const;
  // Whether a leader that stops has yet to hear which nodes were stopped together with it.
  bool AwaitsOtherStops(Instant now) const;

 private:
  friend struct Meddler;  // the simulator's mutants

  absl::Status MayChange(Instant now) const { return MayChange(now, ChangePace(now)); }
  absl::Status MayChange(Instant now, Duration pace) const;
  bool Fresh(Instant now, const Uid& uid) const;
  void Propose(Instant now, Config next, Outbox& out);
  bool FinishBusiness(Instant now, Outbox& out);
  bool ReplaceSuperseded(Instant now, Outbox& out);
  std::vector<const Peer*> Steady(Instant now) const;
  void Grow(Instant now, Outbox& out);
  void AddPair(Instant now, const Peer* first, const Peer* second, Outbox& out);
  bool SpreadVoters(Instant now, Outbox& out);
  const Peer* Successor(Instant now, std::string_view node_id) const;
  absl::Status GiveVoteTo(Instant now, const Peer& successor, Outbox& out);
  bool Answers(Instant now, const Uid& uid) const;
  bool Stays(Instant now, const Uid& uid) const;
  bool QuorumStays(Instant now) const;
  bool SuccessorExists(Instant now) const;
  bool MayGetVote(const Uid& uid, const Peer& peer) const;
  bool AddSuccessor(Instant now, Outbox& out);
  bool StopAwaitsChange(Instant now) const;
  bool Abandoned(Instant now, const Slot& slot) const;
  const Peer* SpareFor(Instant now, const Slot& slot) const;
  void Vacate(Instant now, size_t slot, const Peer* spare, Outbox& out);
  bool MoveAbandonedVote(Instant now, Outbox& out);
  bool ShrinkForStop(Instant now, Outbox& out);
  Duration ChangePace(Instant now) const { return StopAwaitsChange(now) ? kConfigHurried : kConfigStable; }

  NodeState& node_;
  Instant config_taken_at_;
};

}  // namespace aurora::election
