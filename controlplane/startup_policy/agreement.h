// Agreement: decides when a cluster with a bucket applies a version of its settings file, and which node does it.
// Source: docs/reference/one-file.md#with-a-bucket. Thread: pure; one owner. Errors: none.
// Always: no version is applied while a node that responds has another one, or while no holder of the claim responds.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "shared/base/time.h"

namespace aurora::startup_policy {

// A node that does not respond may be starting or cut off. After this time, it no longer counts as running.
inline constexpr Duration kSilentNodeCountsFor = Duration::Seconds(30);
// No deployment takes that long, so somebody must finish it.
inline constexpr Duration kRolloutLastsAtMost = Duration::Seconds(3600);

struct NodeFile {
  enum class Response : uint8_t { kGiven, kNone, kOlderRelease };

  std::string node_id;
  std::string version = {};  // It is empty if the node has no file.
  bool holds_claim = false;
  bool is_withheld = false;
  Response response = Response::kGiven;
};

class Agreement {
 public:
  enum class Step : uint8_t {
    kNone,
    kApply,         // This node applies its file.
    kAwaitDecider,  // All nodes have this file, and another one applies it.
  };

  struct Verdict {
    Step step = Step::kNone;
    std::string pending = {};  // which nodes have which version, if not all have the agreed one
    bool is_overdue = false;
    bool is_replaceable = false;  // A node that may serve has another version than this one.
  };

  // `nodes` begins with this node, which has a file. `agreed` is the version that was applied last.
  Verdict Review(const std::vector<NodeFile>& nodes, std::string_view agreed, Instant now);

 private:
  // Returns true if one of the nodes has been silent for too short a time to be ignored.
  bool NoteSilences(const std::vector<NodeFile>& nodes, Instant now);

  std::map<std::string, Instant> silent_since_;  // by node id
  Instant pending_since_ = Instant::Never();
};

}  // namespace aurora::startup_policy
