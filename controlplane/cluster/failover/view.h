// FailoverView: the state and the counters of the election, for other parts of the node and for operators. Thread:
// values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "controlplane/cluster/election/types.h"
#include "shared/base/time.h"

namespace aurora::failover {

// Where a data plane forwards requests. An empty node id: no leader is known.
struct LeaderAddress {
  election::Term term = 0;
  std::string node_id;
  std::string address;
  bool operator==(const LeaderAddress&) const = default;
};

// What this node knows about serving without a leader.
struct StandInView {
  LeaderAddress serving;     // an empty node id: no node stands in
  std::string forbidden_by;  // a member in this node's roster whose settings allow no stand-in
  bool allowed = false;      // the settings of all members allow one, also as the peers know them
  bool operator==(const StandInView&) const = default;
};

struct FailoverView {
  bool begun = false;
  election::Role role = election::Role::kHoldoff;
  bool active = false;         // our own gate is open
  election::Uid leader;        // empty: no known leader
  bool leader_active = false;
  election::Term term = 0;
  election::Config config;
  std::vector<election::Uid> able;  // voters that could serve; set if this node leads
  Duration lease_remaining;
  Duration barrier_remaining;
  Duration promise_remaining;
  bool disk_ok = true;
  bool drained = false;
  std::string warning;
  Duration leaderless;         // time since the last leader; 0: there is one
};

struct FailoverCounters {
  uint64_t switches = 0;    // times that leadership moved to another node
  uint64_t won = 0;         // elections won by this node
  uint64_t lost = 0;        // campaigns of this node that did not win
  uint64_t frames_in = 0;
  uint64_t frames_bad = 0;
};

}  // namespace aurora::failover
