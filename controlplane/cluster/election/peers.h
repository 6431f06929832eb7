// What this node knows of the others. Source: Hellos, the roster and RenewAcks. Thread: the election's owner. Bounds:
// one record for each member and each voter. Always: the fields below `In the term we lead` are reset when a new term
// of ours begins; a peer that rolled back stays known as such.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "controlplane/cluster/election/types.h"

namespace aurora::election {

struct Peer {
  std::string node_id;
  std::string region;        // empty: unknown
  std::string zone;          // empty: unknown
  bool member = false;       // the roster admits it
  bool rolled_back = false;  // its disk holds an older copy; its votes and promises do not count
  Term announced = 0;        // the highest term it has named
  // In the term we lead:
  std::optional<Instant> acked_at;     // its last RenewAck
  std::optional<Instant> alive_since;  // it has acknowledged without a gap since then
  ConfigId config;                     // the newest config on its disk
  bool can_lead = false;
  Rank rank;
  bool stopping = false;                // by its last RenewAck
  bool dismissed = false;               // it was told that it may stop, so it may be gone at any moment
  std::optional<Instant> restarted_at;  // its first RenewAck after it was stopping

  void BeginTerm() {
    acked_at.reset();
    alive_since.reset();
    config = {};
  }
  bool AckedWithin(Instant now, Duration period) const { return acked_at && now - *acked_at <= period; }
};

using Peers = std::map<Uid, Peer, std::less<>>;

// The uid of the member with this node id, or nullptr.
const Uid* UidOf(const Peers& peers, std::string_view node_id);

}  // namespace aurora::election
