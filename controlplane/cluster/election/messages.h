// What nodes say to each other about who leads. Source: ours (docs/internals/failover.md). Thread: values. Sent in
// order on the Control stream of two nodes that have exchanged Hellos, so the sender is known and belongs to this
// cluster. Any message may be lost, delayed, repeated or reordered without harm. Always: `term` is on the sender's
// disk.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "controlplane/cluster/election/types.h"

namespace aurora::election {

// From the leader to all nodes, once in each renew period.
struct Renew {
  Instant sent_at;           // by the leader's clock; the ack returns it unchanged
  bool active = false;
  std::vector<Uid> order;    // the voters that could take over, best first; they suspect the leader in this order
  bool vote_needed = false;  // false: the receiver may shut down
};

// The promise begins when this is sent. Nodes without a vote send it too, which shows that they could become voters.
struct RenewAck {
  Instant sent_at;
  Duration promise;          // the sender's own period; the leader counts the shorter of the two
  ConfigId config;           // on the sender's disk
  bool can_lead = false;     // its data plane is ready and its disk is well
  Rank rank;
  bool stopping = false;     // it shuts down as soon as its vote is not needed
};

// Asks whether the receiver would vote for the sender. It changes no disk and raises no term.
struct PreVote {
  Term next_term = 0;
  ConfigId config;
  Rank rank;
};

enum class Deny : uint8_t { kNone, kHeardLeader, kBackedBetter, kStaleTerm, kStaleConfig, kVoted, kDisk, kNotVoter };

struct PreVoteReply {
  Term next_term = 0;
  bool granted = false;
  Deny reason = Deny::kNone;
};

// Asks for a vote. The message's `term` is the candidate's new term.
struct Vote {
  ConfigId config;
  Term released = 0;         // the holder of this term has released its lease; 0: none
};

struct VoteReply {
  Term asked = 0;
  bool granted = false;
  Deny reason = Deny::kNone;
  Duration promise_remaining;  // of the voter's promise to an earlier leader, at the time of sending
};

// The sender has served its last request under `term`.
struct LeaseRelease {
  Uid target;                // the chosen successor; empty: any voter
};

// Asks the receiver to campaign now. It carries no vote.
struct TransferNow {
  bool released = false;
};

struct ConfigPush {
  Config config;
};

struct ConfigAck {
  ConfigId config;
};

// The answer to a message of an older term: it names the newer one.
struct TermNotice {};

struct Message {
  Term term = 0;
  std::variant<Renew, RenewAck, PreVote, PreVoteReply, Vote, VoteReply, LeaseRelease, TransferNow, ConfigPush,
               ConfigAck, TermNotice>
      body;
};

}  // namespace aurora::election
