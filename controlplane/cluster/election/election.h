// Election: decides which node serves; never more than one does. It is Raft without the log (terms, one durable vote in
// each term, pre-vote, transfer of leadership), plus a time lease. A majority of the voters grants the lease, and the
// data plane enforces it. Source: ours; docs/internals/failover.md has the rules and the models behind them.
//
// The core is pure. The driver passes in messages, the time, and what its disk and its data plane did. It carries out
// the Outbox and asks for NextDeadline() after every call. `now` is CLOCK_BOOTTIME, read after the input arrived; it
// never falls. Thread: one owner. Bounds: kSlotsMax slots; one record for each known node. Errors: a command that an
// operator cannot have returns a Status; everything else is an event. Always: a term, vote or config is on disk before
// any message names it; once a term's gate is closed, that term sends no Renew and opens no gate.
//
// The parts: Disk (what must be durable before a message leaves), Lease (promises, and until when we may serve),
// Campaign (votes asked for and got), Turn (when we may campaign), Peers (what we know of the others). NodeState
// holds them. On top of it, VoterChanges decides who votes and Leadership plays the leader. Election itself plays the
// voter and the candidate.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "controlplane/cluster/election/gate.h"
#include "controlplane/cluster/election/leadership.h"
#include "controlplane/cluster/election/messages.h"
#include "controlplane/cluster/election/node_state.h"
#include "controlplane/cluster/election/outbox.h"
#include "controlplane/cluster/election/timers.h"
#include "controlplane/cluster/election/types.h"
#include "controlplane/cluster/election/voter_changes.h"
#include "shared/base/time.h"

namespace aurora::election {

// A member of the cluster, as the roster knows it. Each node id appears once, with its newest uid.
struct Member {
  Uid uid;
  std::string node_id;
  std::string region = {};  // empty: unknown
  std::string zone = {};    // distinct over all regions; empty: unknown
  bool operator==(const Member&) const = default;
};

class Election {
 public:
  Election(Settings settings, Durable durable, uint64_t seed);

  // Call this once, before everything else. The word in the role page must be 0 by then.
  void Start(Instant now, Outbox& out);

  void Receive(Instant now, const Uid& from, const Message& message, Outbox& out);
  // Does what is due. An early call does no harm.
  void Tick(Instant now, Outbox& out);
  Instant NextDeadline() const;

  void OnPersisted(Instant now, uint64_t version, Outbox& out);
  // The write may or may not be on disk.
  void OnPersistFailed(Instant now, uint64_t version, Outbox& out);

  // All nodes that the roster admits. This node itself is ignored.
  void SetMembers(Instant now, const std::vector<Member>& members, Outbox& out);
  // The term that a peer's Hello names. If it is lower than an earlier one, the peer has an older copy of its disk, and
  // its uid no longer counts.
  void OnPeerTerm(Instant now, const Uid& uid, Term term, Outbox& out);
  void SetDataPlane(Instant now, DataPlane state, Outbox& out);
  // Lifeguard's score and loop lag. A higher penalty lets others go first; it excludes nobody.
  void SetPenalty(uint32_t penalty) { node_.penalty = penalty; }
  void OnGateClosed(Instant now, uint64_t close, Outbox& out);

  // This node is shutting down. It asks the leader to do without its vote, and campaigns only to pass votes on.
  void BeginStop(Instant now);
  // Whether this leader could give its vote to a ready member. Then it should stop without a Transfer: it hands over by
  // itself once it knows whether the other voters stop too.
  bool HasSpareSuccessor(Instant now) const {
    return node_.role == Role::kLeader && voters_.NewSuccessor(now) != nullptr;
  }
  // After BeginStop: the nodes that stay can elect a leader without this one, or waiting would not bring that about.
  bool MayStop(Instant now) const;

  // Hands over to this node, or to the best one if `node_id` is empty. OK: the handover has begun.
  absl::Status Transfer(Instant now, std::string_view node_id, Outbox& out);
  // For a leader that is about to stop serving, and that leaves no ready voter behind: hands over as soon as is safe.
  // Unavailable: call it again, for about kConfigHurried. FailedPrecondition: there is no need, or no successor.
  absl::Status PassVoteOn(Instant now, Outbox& out);
  // Voters change in pairs, so that their number stays odd. OK: the change has begun. The config says what is left to
  // do.
  absl::Status AddVoters(Instant now, std::string_view a, std::string_view b, Outbox& out);
  absl::Status RemoveVoters(Instant now, std::string_view a, std::string_view b, Outbox& out);
  // Makes this node the only voter, for when the majority is lost for good. This is unsafe: if a quorum still runs
  // elsewhere, it keeps its own leader.
  absl::Status UnsafeRecover(Instant now, Outbox& out);

  Role role() const { return node_.role; }
  Term term() const { return node_.state().term; }
  // The term that a Hello may name.
  Term durable_term() const { return node_.disk.durable().term; }
  const Config& config() const { return node_.state().config; }
  const Settings& settings() const { return node_.settings; }
  // The leader this node has heard from recently; empty: none.
  Uid Leader(Instant now) const;
  // Applies the rule of the gate to the same word.
  bool Active(Instant now) const { return node_.Active(now); }
  Instant deadline() const { return node_.lease.word(); }
  Instant barrier() const { return node_.lease.barrier(); }
  const Promise& promise() const { return node_.lease.promise(); }
  bool DiskOk(Instant now) const { return node_.disk.Ok(now); }
  // Whether this voter could take over from us now. False unless we lead.
  bool Able(Instant now, const Uid& uid) const {
    return node_.role == Role::kLeader &&
           (uid == node_.settings.uid ? node_.CanLead(now) : leadership_.GoodTarget(now, uid));
  }
  // One line for the status: why a takeover would fail. Empty: it would not.
  std::string Warning(Instant now) const;

 private:
  friend struct Meddler;  // the simulator's mutants

  // durable.cc
  void Finish(Instant now, Outbox& out);
  void Run(Instant now, const Waiting& waiting, Outbox& out);

  // follow.cc
  void OnRenew(Instant now, const Uid& from, Term term, const Renew& renew, Outbox& out);
  void OnRelease(Instant now, const Uid& from, Term term, const LeaseRelease& release);
  void OnConfigPush(Instant now, const Uid& from, const ConfigPush& push, Outbox& out);
  void OnTermNotice(Instant now, const Uid& from, Term term, Outbox& out);

  // vote.cc
  bool MayLeadToPassVotes(Instant now) const;
  void TickCampaign(Instant now, Outbox& out);
  void StartPreVote(Instant now, Outbox& out);
  void StartVote(Instant now, Term term, Term released);
  void AskVotes(Instant now, Outbox& out);
  void CountVotes(Instant now, Outbox& out);
  Deny JudgePreVote(Instant now, const Uid& from, const PreVote& ask) const;
  Deny JudgeVote(Instant now, const Uid& from, Term term, const Vote& ask) const;
  void PassOnConfig(const Uid& to, const ConfigId& theirs, Outbox& out);
  void OnPreVote(Instant now, const Uid& from, const PreVote& ask, Outbox& out);
  void OnPreVoteReply(Instant now, const Uid& from, Term term, const PreVoteReply& reply, Outbox& out);
  void OnVote(Instant now, const Uid& from, Term term, const Vote& ask, Outbox& out);
  void OnVoteReply(Instant now, const Uid& from, Term term, const VoteReply& reply, Outbox& out);
  void OnTransferNow(Instant now, const Uid& from, Term term, const TransferNow& transfer);
  void GiveUp(Instant now);

  NodeState node_;
  VoterChanges voters_{node_};
  Leadership leadership_{node_, voters_};
};

}  // namespace aurora::election
