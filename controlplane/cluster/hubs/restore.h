// Restore: what nodes do about hubs that are lost: when a leaf becomes a hub from its own copy of the policy, and which
// nodes look for empty nodes at the seed addresses. Source: docs/internals/hubs.md#serving-without-a-hub.
// Pure. Thread: one owner. Units: `now` is monotonic. Errors: none.
// Always: no leaf restores the hubs while gossip shows it a hub of its cluster, other than a suspect one that no
// longer writes to the bucket.
#pragma once

#include <cstddef>
#include <span>

#include "controlplane/cluster/hubs/node.h"
#include "shared/base/time.h"

namespace aurora::hubs {

// Leaves take turns by seniority. The first hub ends it, and the plan promotes the others.
inline constexpr Duration kRestoreTurn = Duration::Seconds(5);

inline constexpr Duration kSeedSearchEvery = Duration::Seconds(2);
inline constexpr size_t kSeedSearchers = 16;
// How long new nodes must see each other, and no member, before they bootstrap a cluster.
inline constexpr Duration kBootstrapWait = Duration::Seconds(5);
static_assert(kSeedSearchEvery * 2 < kBootstrapWait, "one search may fail");

class Restore {
 public:
  struct Facts {
    bool has_hub = false;           // this node is a hub, or has caught up with one
    bool serves = false;            // it serves without a hub, so it has policy and its settings allow that
    bool sees_most_leaves = false;  // otherwise each small part of a cluster would add hubs to the mesh
    bool ordered = false;           // by cluster.hub = always, which needs neither a majority nor a turn
    bool claim_lapsed = false;      // no hub writes to the bucket, which replaces both the delay and the majority
  };

  // `after`: the time without a hub; Duration::Max(): never.
  Restore(Instant now, Duration after);

  // `nodes`: all live nodes, `self` among them. Call it each second. True: become a hub now.
  bool ShouldPromote(Instant now, const Node& self, std::span<const Node> nodes, const Facts& facts);

 private:
  Duration after_;
  Instant had_hub_;
  Instant lapsed_since_ = Instant::Never();
};

// True if `self`, a leaf, contacts the seeds every kSeedSearchEvery.
bool SearchesSeeds(const Node& self, std::span<const Node> nodes);

}  // namespace aurora::hubs
