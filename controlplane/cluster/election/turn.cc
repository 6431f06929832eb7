#include "controlplane/cluster/election/turn.h"

#include <algorithm>
#include <utility>

namespace aurora::election {

void Turn::Support(Candidate candidate, Instant until, bool voted) {
  supported_ = Supported{std::move(candidate), until, voted};
  Defer(until);
}

bool Turn::SupportsBetterThan(Instant now, const Uid& from, const Candidate& candidate) const {
  return supported_ && now < supported_->until && supported_->candidate.rank.uid != from &&
         (supported_->voted || supported_->candidate.Before(candidate));
}

int64_t Turn::Place(const Config& config, const Uid& self, const Uid& leader) const {
  const auto named = [&](const Uid& uid) { return std::find(order_.begin(), order_.end(), uid) != order_.end(); };
  if (named(self)) {
    return std::find(order_.begin(), order_.end(), self) - order_.begin();
  }
  const auto voters = config.Voters();
  return static_cast<int64_t>(order_.size()) + std::count_if(voters.begin(), voters.end(), [&](const Uid& uid) {
           return uid < self && uid != leader && !named(uid);
         });
}

}  // namespace aurora::election
