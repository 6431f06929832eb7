#include "controlplane/policy/audit/sweeps.h"

#include <algorithm>

namespace aurora::audit {
namespace {

// All nodes get the same request, so one that has died must not hold back the range for long.
constexpr int64_t kUnfinishedSweepLastsMs = 10'000;
constexpr int64_t kFinishedSweepLastsMs = 60'000;

}  // namespace

bool Sweeps::Learn(const Response& response, int64_t now_ms) {
  Sweep& sweep = sweeps_[{response.node_uid, response.all}];
  // With `all` the sweep goes on, so that a handover ends in time. The next poll fetches what has changed.
  if (sweep.digest != response.digest && !response.all) {
    sweep = {response.digest, "", false, 0};
  }
  sweep.heard_ms = now_ms;
  if (response.fetched.has_value() && response.fetched->after <= sweep.until) {
    sweep.until = std::max(sweep.until, response.fetched->until);
    sweep.done = sweep.done || response.fetched->until.empty();
  }
  sweep.done = sweep.done || (response.digest == 0 && !response.all);
  return sweep.done;
}

std::optional<std::string> Sweeps::Next(bool all, int64_t now_ms) {
  std::erase_if(sweeps_, [now_ms](const auto& one) {
    return now_ms - one.second.heard_ms > (one.second.done ? kFinishedSweepLastsMs : kUnfinishedSweepLastsMs);
  });
  std::optional<std::string> after;
  for (const auto& [key, sweep] : sweeps_) {
    if (key.second == all && !sweep.done && (!after.has_value() || sweep.until < *after)) {
      after = sweep.until;
    }
  }
  if (all && !after.has_value()) {  // no digest covers the logs of live nodes, so each call starts again
    std::erase_if(sweeps_, [](const auto& one) { return one.first.second; });
    return "";
  }
  return after;
}

}  // namespace aurora::audit
