// Directory: the leaves of the cluster as a hub knows them: from its own streams, from the lists of the other hubs, and
// from gossip. Source: docs/protocols/hubs.md#the-directory.
// Pure. Thread: one owner. Units: `now` is monotonic. Errors: none.
// Bounds: kLeavesPerHubMax leaves in a list; a leaf that is gone is forgotten after kLeafMemory, or when kGoneMax
// others have gone since.
// Always: a leaf that has lost all hubs stays a member until it has left or must have stopped serving.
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
  std::string problem = {};
  std::vector<std::string> gossip_keys = {};
  Duration timeout = {};  // it stops serving when it has not heard a hub for this long
  bool operator==(const Leaf&) const = default;
};

class Directory {
 public:
  enum class State : uint8_t {
    kAttached,
    kDetached,  // it may still serve
    kFailed,
    kLeft,
  };
  struct Entry {
    Leaf leaf;
    std::set<std::string> hubs;  // uids
    State state = State::kAttached;
    Instant since;      // when it lost its last hub, or left
    Instant seen = {};  // when gossip last reported it alive
    bool IsMember() const { return state == State::kAttached || state == State::kDetached; }
  };
  using Entries = std::map<std::string, Entry, std::less<>>;  // by node id

  // Replaces the list of a hub. It is empty when the stream to that hub has ended.
  void SetAttached(Instant now, const std::string& hub_uid, std::span<const Leaf> leaves);
  // Gossip reports a live leaf. It may serve although no list names it, for example after this hub has restarted.
  void OnSeen(Instant now, const Leaf& leaf);
  // The leaf has shut down in order. Ignored while a hub lists it.
  void OnLeft(Instant now, std::string_view node_id, std::string_view uid);
  // The node is a hub now, or an operator has removed it. Ignored while a hub lists it.
  void Forget(std::string_view node_id);
  // Returns the node ids of the leaves that have failed since the last call.
  std::vector<std::string> Tick(Instant now);

  const Entries& entries() const { return entries_; }
  const Entry* Find(std::string_view node_id) const;

 private:
  void Prune(Instant now);

  Entries entries_;
};

}  // namespace aurora::hubs
