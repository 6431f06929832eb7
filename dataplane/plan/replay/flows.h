// Flows: follows the requests of an hour through their targets, fallbacks and quotas, second by second. Groups that
// have the same options form a lane, so the work grows with the lanes and not with the requests.
// Source: docs/reference/retries.md, docs/reference/capacity.md. Thread: one at a time. Use: Add all groups, then
// Solve.
// Always: the shares of a lane's fate add up to 1.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/plan/replay/decider.h"
#include "dataplane/plan/replay/quota_bucket.h"
#include "dataplane/plan/replay/timeline.h"

namespace aurora::plan {

// A rehearsal may put one option before those of a route.
inline constexpr size_t kOptionsMax = routing::kCandidatesMax + 1;

struct Lane {
  std::string_view name;   // that its requests ask for
  std::string alias = {};  // these three as in Decision
  bool falls_back = true;
  bool by_model = false;
  std::string rejection = {};
  std::vector<Option> options = {};  // of its first group
  std::vector<Excluded> excluded = {};
  double requests = 0;
  Curve curve = {};
  std::array<QuotaBucket::Load, kOptionsMax> loads = {};  // of all its requests, at each option
};

// The shares of a lane's requests.
struct Fate {
  double Failed() const;

  std::array<double, kOptionsMax> served = {};
  std::array<double, kOptionsMax> stopped = {};  // by the option's obstacle, or else by its quota
  double no_target = 0;
  double no_retry = 0;
};

// Why requests are stopped at this option, as a sentence.
std::string WhyStopped(const Option& option);

class Flows {
 public:
  // Returns the index of its lane. `share`: of the group's requests.
  size_t Add(const Group& group, const Decision& decision, double share = 1);

  // By lane. `down`: as in Option::IsAmong. `scale`: how much more traffic there is than was added.
  std::vector<Fate> Solve(const StringSet& down, double scale) const;

  const std::vector<Lane>& lanes() const { return lanes_; }
  // The first second with requests, and the number of seconds from there to the last one.
  std::pair<size_t, size_t> Span() const;

 private:
  std::vector<Lane> lanes_;
  StringMap<size_t> by_key_;
  std::string key_;
};

}  // namespace aurora::plan
