// Uplinks: the hubs to which a leaf keeps streams. Source: docs/protocols/hubs.md#attaching.
// Pure. Thread: one owner. Units: `now` is monotonic. Bounds: one entry for each hub. Errors: none.
// Always: a working hub is dropped only when two better ones work.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "controlplane/cluster/hubs/node.h"
#include "shared/base/time.h"

namespace aurora::hubs {

inline constexpr size_t kUplinks = 2;
// A chosen hub that has not worked for this long is still dialled, but the next one is too.
inline constexpr Duration kUplinkPatience = Duration::Seconds(3);

class Uplinks {
 public:
  // `ranked`: from RankHubs. `working`: uids of the hubs with which this leaf is caught up and whose data plane is up.
  // Returns the hubs to be connected to, the best one first. Call it after each change, and each second.
  std::vector<const Node*> Choose(Instant now, std::span<const Node* const> ranked,
                                  const std::set<std::string, std::less<>>& working);

 private:
  std::map<std::string, Instant, std::less<>> failing_since_;  // by uid, of chosen hubs; Never: it works
};

}  // namespace aurora::hubs
