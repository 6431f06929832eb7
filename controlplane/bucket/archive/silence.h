// How a cluster tells a node that is gone from one that is only cut off: the latter keeps writing a sign of life to
// the bucket. Source: docs/internals/bucket.md#silent-nodes. Thread: the keeper's; the calls of Presence block.
// Errors: none; a request that fails is repeated. Always: time in which the bucket fails counts toward no silence.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/bucket/archive/node.h"
#include "controlplane/bucket/archive/vault.h"

namespace aurora::bucket {

inline constexpr Duration kSilenceRemovesAfter = Duration::Seconds(120);
inline constexpr Duration kSignEvery = Duration::Seconds(20);
inline constexpr Duration kSignsReadEvery = Duration::Seconds(10);

std::string SignName(const std::string& node_uid);

// Measures the silence of the absent nodes. Pure.
class SilenceWatch {
 public:
  // Begins to watch these nodes, and forgets all others.
  void SetAbsent(const std::vector<std::string>& node_uids);
  // The time until the next call to Observe does not count.
  void Pause() { observed_ = Instant::Never(); }
  // Takes the list of all signs. Returns the uids of the nodes that have been silent for too long.
  std::vector<std::string> Observe(const std::vector<s3::Listed>& signs, Instant now);

  bool empty() const { return nodes_.empty(); }

 private:
  struct Silence {
    bool is_observed = false;
    std::string etag;  // of the node's last sign
    Duration length;
  };

  std::map<std::string, Silence> nodes_;  // by uid
  Instant observed_ = Instant::Never();
};

class Presence {
 public:
  Presence(std::string node_uid, Vault& vault, Node& node)
      : node_uid_(std::move(node_uid)), vault_(vault), node_(node) {}

  // Writes signs of life while this node does not reach the hub that holds the claim, and deletes them afterwards.
  void Announce(bool is_cut_off);
  // Removes the absent nodes that stay silent. `may_judge`: this node reaches the holder, and the bucket works.
  void RemoveSilent(const std::vector<std::string>& absent, bool may_judge);

 private:
  const std::string node_uid_;
  Vault& vault_;
  Node& node_;

  Instant next_sign_ = Instant::Never();
  bool has_sign_ = false;
  SilenceWatch watch_;
  Instant next_reading_;
};

}  // namespace aurora::bucket
