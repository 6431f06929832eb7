// Election: decides which node serves; never more than one does. It is Raft without the log (terms, one durable vote in
// each term, pre-vote, transfer of leadership), plus a time lease. A majority of the voters grants the lease, and the
// data plane enforces it. Source: ours; docs/protocols/failover.md has the rules and the models behind them.
//
// The core is pure. The driver passes in messages, the time, and what its disk and its data plane did. It carries out
// the Outbox and asks for NextDeadline() after every call. `now` is CLOCK_BOOTTIME, read after the input arrived; it
// never falls. Thread: one owner. Bounds: kSlotsMax slots; one record for each known node. Errors: a command that an
// operator cannot have returns a Status; everything else is an event. Always: a term, vote or config is on disk before
// any message names it; once a term's gate is closed, that term sends no Renew and opens no gate.
//
// The parts: Disk (what must be durable before a message leaves), Lease (promises, and until when we may serve),
// Campaign (votes asked for and got), Turn (when we may campaign), Peers (what we know of the others).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "controlplane/cluster/election/campaign.h"
#include "controlplane/cluster/election/disk.h"
#include "controlplane/cluster/election/gate.h"
#include "controlplane/cluster/election/lease.h"
#include "controlplane/cluster/election/messages.h"
#include "controlplane/cluster/election/outbox.h"
#include "controlplane/cluster/election/peers.h"
#include "controlplane/cluster/election/timers.h"
#include "controlplane/cluster/election/turn.h"
#include "controlplane/cluster/election/types.h"
#include "shared/base/rng.h"
#include "shared/base/time.h"

namespace aurora::election {

struct Settings {
  Uid uid;
  std::string node_id;
  std::string region = {};    // empty: unknown, as in Member
  std::string zone = {};
  Kind kind = Kind::kNode;
  int32_t priority = 0;
  bool grow = true;           // from one voter to three, once two more members have been up long enough
  Timers timers = LanTimers();
  Duration voter_timeout = Duration::Seconds(300);  // a voter that is silent for so long loses its vote to a member
};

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
  void SetPenalty(uint32_t penalty) { penalty_ = penalty; }
  void OnGateClosed(Instant now, uint64_t close, Outbox& out);

  // This node is shutting down. It campaigns no more, and asks the leader to do without its vote.
  void BeginStop(Instant now);
  // After BeginStop: the nodes that stay can elect a leader without this one, or waiting would not bring that about.
  bool MayStop(Instant now) const;

  // Hands over to this node, or to the best one if `node_id` is empty. OK: the handover has begun.
  absl::Status Transfer(Instant now, std::string_view node_id, Outbox& out);
  // Voters change in pairs, so that their number stays odd. OK: the change has begun. The config says what is left to
  // do.
  absl::Status AddVoters(Instant now, std::string_view a, std::string_view b, Outbox& out);
  absl::Status RemoveVoters(Instant now, std::string_view a, std::string_view b, Outbox& out);
  // Makes this node the only voter, for when the majority is lost for good. This is unsafe: if a quorum still runs
  // elsewhere, it keeps its own leader.
  absl::Status UnsafeRecover(Instant now, Outbox& out);

  Role role() const { return role_; }
  Term term() const { return state().term; }
  // The term that a Hello may name.
  Term durable_term() const { return disk_.durable().term; }
  const Config& config() const { return state().config; }
  const Settings& settings() const { return settings_; }
  // The leader this node has heard from recently; empty: none.
  Uid Leader(Instant now) const;
  // Applies the rule of the gate to the same word.
  bool Active(Instant now) const { return role_ == Role::kLeader && Admits(now, lease_.word()); }
  Instant deadline() const { return lease_.word(); }
  Instant barrier() const { return lease_.barrier(); }
  const Promise& promise() const { return lease_.promise(); }
  bool DiskOk(Instant now) const { return disk_.Ok(now); }
  // Whether this voter could take over from us now. False unless we lead.
  bool Able(Instant now, const Uid& uid) const {
    return role_ == Role::kLeader && (uid == settings_.uid ? CanLead(now) : GoodTarget(now, uid));
  }
  // One line for the status: why a takeover would fail. Empty: it would not.
  std::string Warning(Instant now) const;

 private:
  friend struct Meddler;  // the simulator's mutants

  // election.cc
  void AdoptTerm(Instant now, Term term, Outbox& out);
  void ToFollower(Instant campaign_at);
  void Send(const Uid& to, decltype(Message::body) body, Outbox& out);
  void Emit(Outbox& out, Event::Kind kind, std::string detail = {}) const;
  bool Voter() const { return state().config.Votes(settings_.uid); }
  Rank OwnRank() const;
  Duration CampaignDelay();
  // The zone of a voter or member, this node included; empty: unknown.
  std::string ZoneOf(const Uid& uid) const;
  // All voters and members except this node.
  std::vector<Uid> Everyone() const;
  bool CanLead(Instant now) const;

  // durable.cc
  void Finish(Instant now, Outbox& out);
  void Run(Instant now, const Waiting& waiting, Outbox& out);

  // follow.cc
  void OnRenew(Instant now, const Uid& from, Term term, const Renew& renew, Outbox& out);
  void OnRelease(Instant now, const Uid& from, Term term, const LeaseRelease& release);
  void OnConfigPush(Instant now, const Uid& from, const ConfigPush& push, Outbox& out);
  void OnTermNotice(Instant now, const Uid& from, Term term, Outbox& out);

  // vote.cc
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

  // lead.cc
  void BecomeLeader(Instant now, Outbox& out);
  void TickLeader(Instant now, Outbox& out);
  void SendRenews(Instant now, Outbox& out);
  void OnRenewAck(Instant now, const Uid& from, Term term, const RenewAck& ack, Outbox& out);
  Instant LeaseUntil() const { return lease_.Until(state().config, settings_.uid); }
  void UpdateGate(Instant now, Outbox& out);
  // Sets the word to 0. Our own promise keeps covering the requests that were admitted under it.
  void CloseGate(Instant now, Outbox& out);
  void StandDown(Instant now, std::string why, Outbox& out);
  std::vector<Uid> Successors(Instant now) const;

  // release.cc
  void BeginClose(Instant now, Uid target, Outbox& out);
  void EndClose(Instant now, bool released, Outbox& out);
  bool MayRelease(Instant now) const { return role_ == Role::kLeader && now >= lease_.barrier(); }
  absl::Status HandOver(Instant now, std::string_view node_id, Outbox& out);
  bool GoodTarget(Instant now, const Uid& uid) const;
  Uid BestTarget(Instant now) const;

  // change_voters.cc
  absl::Status MayChange(Instant now) const;
  bool Fresh(Instant now, const Uid& uid) const;
  bool ConfigOnQuorum() const;
  void Propose(Instant now, Config next, Outbox& out);
  void PushConfig(Outbox& out);
  void OnConfigAck(const Uid& from, Term term, const ConfigAck& ack);
  void TickVoters(Instant now, Outbox& out);
  bool FinishBusiness(Instant now, Outbox& out);
  bool ReplaceSuperseded(Instant now, Outbox& out);
  void Grow(Instant now, Outbox& out);
  std::vector<const Peer*> Steady(Instant now) const;
  bool SpreadVoters(Instant now, Outbox& out);

  // move_votes.cc
  bool Answers(Instant now, const Uid& uid) const;
  bool Stays(Instant now, const Uid& uid) const;
  bool QuorumStays(Instant now) const;
  bool SuccessorExists(Instant now) const;
  bool VoteNeeded(Instant now, const Uid& uid) const;
  bool StopAwaitsChange(Instant now) const;
  Duration ChangePace(Instant now) const { return StopAwaitsChange(now) ? kConfigHurried : kConfigStable; }
  bool Abandoned(Instant now, const Slot& slot) const;
  const Peer* SpareFor(Instant now, const Slot& slot) const;
  void Vacate(Instant now, size_t slot, const Peer* spare, Outbox& out);
  bool MoveAbandonedVote(Instant now, Outbox& out);
  bool ShrinkForStop(Instant now, Outbox& out);

  // The state on which this node acts: term, vote, config.
  const Durable& state() const { return disk_.wanted(); }

  const Settings settings_;
  Rng rng_;

  Disk disk_;
  Lease lease_;
  Campaign campaign_;
  Turn turn_;
  Peers peers_;

  Role role_ = Role::kHoldoff;
  Instant holdoff_until_ = Instant::Never();
  DataPlane data_plane_ = DataPlane::kGone;
  uint32_t penalty_ = 0;
  std::optional<Instant> stopping_since_;
  bool vote_needed_ = true;                // by the last Renew

  Uid leader_;                             // of this term, once known; only its Renews count
  std::optional<Instant> heard_;           // when its last Renew arrived; empty: it no longer serves
  Instant led_at_;                         // when any node last led, as far as we know

  // While this node leads.
  bool was_active_ = false;                // what the last event said
  bool barrier_passed_ = false;            // at the last Tick
  Instant config_taken_at_;
  Instant handover_after_;                 // a leader that leaves the voters tries to hand over from then on

  // While this node drains.
  struct Closing {
    uint64_t number = 0;                   // of the last close
    Instant end;
    Uid target;                            // the next leader; empty: any voter
  };
  Closing closing_;
};

}  // namespace aurora::election
