#include "controlplane/cluster/election/campaign.h"

#include <algorithm>

namespace aurora::election {

void Campaign::Clear() {
  votes_.clear();
  denials_.clear();
  released_ = 0;
}

void Campaign::Begin(Term term, Term released, Instant ask_at, Instant end) {
  Clear();
  term_ = term;
  released_ = released;
  ask_at_ = ask_at;
  end_ = end;
}

void Campaign::VoteForSelf(const Uid& self, Instant now, Instant end) {
  votes_.insert(self);
  ask_at_ = now;
  end_ = end;
}

Campaign::Result Campaign::Count(const Config& config) const {
  if (config.HasQuorum(votes_)) {
    return Result::kWon;
  }
  const auto voters = config.Voters();
  const auto denied =
      std::count_if(voters.begin(), voters.end(), [&](const Uid& uid) { return denials_.contains(uid); });
  return voters.size() - static_cast<size_t>(denied) < config.Quorum() ? Result::kLost : Result::kOpen;
}

void Campaign::HeardOf(Term term) { highest_heard_ = std::max(highest_heard_, term); }

Term Campaign::NextTerm(Term current) const { return std::max(current, highest_heard_) + 1; }

}  // namespace aurora::election
