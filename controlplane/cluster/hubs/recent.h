// RecentNodes: the members of the cluster as a node knew them when it last had a hub. Gossip lists only those that are
// alive now, which does not tell a leaf whether it is cut off, or from whom.
// Source: docs/internals/hubs.md#serving-without-a-hub.
// Pure. Thread: one owner. Units: `now` is monotonic. Bounds: one entry for each node id. Errors: none.
// Always: no node is forgotten while there is no hub.
#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/cluster/hubs/directory.h"
#include "controlplane/cluster/hubs/node.h"
#include "shared/base/time.h"

namespace aurora::hubs {

// In a partition gossip drops the other side before the streams to its hubs time out. This is longer than both.
inline constexpr Duration kRecentMemory = Duration::Seconds(60);

struct RecentNode {
  std::string uid;
  std::string node_id;
  std::string gossip_addr = {};
  bool leaf = false;
  bool serves_stale = false;
  bool left = false;
  bool operator==(const RecentNode&) const = default;
};

class RecentNodes {
 public:
  // What an earlier run has stored.
  void Load(Instant now, std::span<const RecentNode> nodes);
  // `nodes`: all live nodes, this one included. `has_hub`: this node is a hub, or has caught up with one.
  void Observe(Instant now, std::span<const Node> nodes, bool has_hub);
  void OnLeft(std::string_view node_id, std::string_view uid);

  // True if there was a hub, whose wait=all names a leaf that serves without one.
  bool KnowsHub() const;
  bool SeesMostLeaves() const;
  // The nodes that are out of sight and may be serving.
  std::vector<LostNode> Lost() const;
  std::vector<RecentNode> All() const;
  // Returns true if All() would return `nodes`. Unlike All(), it copies nothing.
  bool Equals(std::span<const RecentNode> nodes) const;

 private:
  struct Entry {
    RecentNode node;
    Instant seen;
    bool live = false;
  };

  std::map<std::string, Entry, std::less<>> entries_;  // by node id
};

}  // namespace aurora::hubs
