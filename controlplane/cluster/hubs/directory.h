// Directory: the leaves of the cluster as a hub knows them: from its own streams, from the lists of the other hubs, and
// from gossip. Source: docs/internals/hubs.md#the-directory.
// Pure. Thread: one owner. Units: `now` is monotonic. Errors: none.
// Bounds: kLeavesPerHubMax leaves in a list; a leaf that is gone is forgotten after kLeafMemory, or when kGoneMax
// others have gone since; one that may still serve only after kLostMax others.
// Always: a leaf that has lost all hubs stays a member until it has left or its timeout has passed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "shared/base/time.h"

namespace aurora::hubs {

inline constexpr Duration kLeafMemory = Duration::Seconds(600);
inline constexpr size_t kGoneMax = 32;
inline constexpr size_t kLostMax = 1024;

struct Leaf {
  std::string uid;
  std::string node_id;
  std::string node_name = {};
  std::string region = {};
  std::string zone = {};
  std::string version = {};
  std::string advertise_url = {};
  std::string gossip_addr = {};
  std::string sync_addr = {};
  std::string data_plane = "down";
  bool cordoned = false;
  bool unready = false;
  std::string problem = {};
  std::vector<std::string> gossip_keys = {};
  Duration timeout = {};      // it has failed when it has had no hub for this long
  bool serves_stale = false;  // otherwise it stops serving then
  bool hub = false;           // it was a hub, and only leaves knew it
  std::vector<std::string> provider_faults = {};
  std::vector<std::string> provider_warnings = {};
  std::string traffic_reason = {};
  bool operator==(const Leaf&) const = default;
};

// A node that may be serving although it cannot be reached.
struct LostNode {
  Leaf leaf;
  Instant since;
  bool operator==(const LostNode&) const = default;
};

class Directory {
 public:
  enum class State : uint8_t {
    kAttached,
    kDetached,
    kFailed,
    kLeft,
  };
  struct Entry {
    Leaf leaf;
    std::set<std::string> hubs;  // uids
    State state = State::kAttached;
    Instant since;                                     // when it lost its last hub, or left
    Instant seen = {};                                 // when gossip last reported it alive
    std::map<std::string, std::string> problems = {};  // by hub; they can differ, as when one hub's clock is wrong
    bool had_data_plane = false;                       // since it has attached
    bool IsMember() const { return state == State::kAttached || state == State::kDetached; }
    // No hub reaches it, and nothing stops it from serving with old policy.
    bool IsLost() const { return leaf.serves_stale && (state == State::kDetached || state == State::kFailed); }
  };
  using Entries = std::map<std::string, Entry, std::less<>>;  // by node id

  // Replaces the list of a hub. It is empty when the stream to that hub has ended.
  void SetAttached(Instant now, const std::string& hub_uid, std::span<const Leaf> leaves);
  // Gossip reports a live leaf. It may serve although no list names it, for example after this hub has restarted.
  void OnSeen(Instant now, const Leaf& leaf, bool stopping = false);
  // Another node, or an earlier run of this one, has lost it. Ignored if its node id is known.
  void OnLost(Instant now, const LostNode& lost);
  // The leaf has shut down in order. Ignored while a hub lists it.
  void OnLeft(Instant now, std::string_view node_id, std::string_view uid);
  // The node is a hub now. Ignored while a hub lists it.
  void Forget(std::string_view node_id);
  // False while there are signs that the node runs.
  bool MayRemove(Instant now, std::string_view node_id) const;
  // An operator has removed it at `at`. Ignored if the node has been back since.
  void OnRemoved(Instant now, std::string_view node_id, std::string_view uid, Instant at);
  // Returns the node ids of the leaves that have failed since the last call.
  std::vector<std::string> Tick(Instant now);

  const Entries& entries() const { return entries_; }
  std::vector<LostNode> Lost() const;
  const Entry* Find(std::string_view node_id) const;

 private:
  void Prune(Instant now, bool lost, size_t most, Duration memory);

  Entries entries_;
};

}  // namespace aurora::hubs
