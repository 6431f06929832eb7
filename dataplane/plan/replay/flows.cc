#include "dataplane/plan/replay/flows.h"

#include <algorithm>
#include <bitset>
#include <map>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "dataplane/routing/retries/retry.h"

namespace aurora::plan {
namespace {

using OptionSet = std::bitset<kOptionsMax>;
using OptionShares = std::array<double, kOptionsMax>;

constexpr size_t kNoBucket = SIZE_MAX;
constexpr size_t kNoOption = SIZE_MAX;

// How the open options of the lowest tier share the requests. All are 0 if none is open.
OptionShares SharesOfTier(const std::vector<Option>& options, OptionSet open) {
  OptionShares shares = {};
  const Option* last = nullptr;
  double weights = 0;
  for (size_t i = 0; i < options.size(); ++i) {
    const Option& option = options[i];
    if (open[i] && (last == nullptr || (option.tier == last->tier && option.target != last->target))) {
      weights += shares[i] = option.weight;
      last = &option;
    }
  }
  for (size_t i = 0; i < options.size() && weights > 0; ++i) {
    shares[i] /= weights;
  }
  return shares;
}

bool FallsBackFrom(const model::Provider& provider) {
  exchange::RetryState state;
  state.replayable = state.time_left = state.other_target = true;
  state.attempts = 1;
  state.max_retries = provider.resilience.max_retries;
  return exchange::DecideRetry(exchange::AttemptFailure::kConnect, state) != exchange::RetryAction::kGiveUp;
}

// One run over the hour.
class Solver {
 public:
  Solver(const std::vector<Lane>& lanes, const StringSet& down, double scale);

  void FailFirstAttempts(const StringSet& down, size_t seconds);
  std::vector<Fate> Run() &&;

 private:
  // The requests of a lane that are on their way to regular targets, or to those for long prompts.
  struct Stream {
    OptionSet usable;
    size_t skipped = kNoOption;  // to which a failure is put down if no option is usable
    double waiting = 0;
  };
  struct Progress {
    const Lane* lane = nullptr;
    Fate fate = {};  // in requests
    double retried = 1;
    std::array<Stream, 2> streams = {};
    std::array<size_t, kOptionsMax> buckets = {};
    std::array<QuotaBucket::Load, kOptionsMax> each = {};
    OptionShares offered = {};
    bool paced = false;
  };
  struct Paced {
    QuotaBucket bucket;
    Duration queue;
    double accepted = 1;  // of the latest offers
    bool full = false;
  };

  void Prepare(Progress& progress, const StringSet& down);
  void Move(const std::vector<Progress*>& active);
  bool Offer(Progress& progress, size_t stream);
  void Settle(Progress& progress);
  static void GiveUp(Progress& progress);

  const double scale_;
  std::vector<Progress> progress_;
  std::vector<Paced> paced_;
  std::map<std::pair<std::string_view, std::string_view>, size_t> bucket_by_name_;
};

Solver::Solver(const std::vector<Lane>& lanes, const StringSet& down, double scale) : scale_(scale) {
  progress_.reserve(lanes.size());
  std::vector<Progress*> largest_first;
  largest_first.reserve(lanes.size());
  for (const Lane& lane : lanes) {
    largest_first.push_back(&progress_.emplace_back(Progress{&lane}));
  }

  // The first lane of a quota decides how large its bursts may be.
  std::ranges::stable_sort(largest_first, std::greater(), [](const Progress* one) { return one->lane->requests; });
  for (Progress* const progress : largest_first) {
    Prepare(*progress, down);
  }
}

void Solver::Prepare(Progress& progress, const StringSet& down) {
  const Lane& lane = *progress.lane;
  progress.buckets.fill(kNoBucket);
  for (size_t i = 0; i < lane.options.size(); ++i) {
    const Option& option = lane.options[i];
    if (option.IsAmong(down)) {
      continue;
    }
    Stream& stream = progress.streams[option.for_long_prompts ? 1 : 0];
    const bool is_unable = option.obstacle == Obstacle::kSearch || option.obstacle == Obstacle::kMedia;
    if (is_unable || option.obstacle == Obstacle::kOversized ||
        (option.obstacle == Obstacle::kContextWindow && option.for_long_prompts)) {
      stream.skipped = i;
      continue;
    }
    stream.usable[i] = true;
    if (option.capacity == nullptr || option.obstacle != Obstacle::kNone) {
      continue;
    }

    std::ranges::transform(lane.loads[i], progress.each[i].begin(), [&](double sum) { return sum / lane.requests; });
    const std::string_view owner = option.capacity->per_credential ? option.provider_name : std::string_view();
    const auto [found, added] = bucket_by_name_.try_emplace({option.capacity->name, owner}, paced_.size());
    if (added) {
      paced_.push_back({QuotaBucket(option, progress.each[i]), option.queue});
    }
    progress.buckets[i] = found->second;
    progress.paced = true;
  }
}

// Without retries, a request fails at a provider that is down until its circuit breaker opens, and then
// with each probe.
void Solver::FailFirstAttempts(const StringSet& down, size_t seconds) {
  std::map<const model::Provider*, std::vector<std::pair<Progress*, double>>> first_attempts;
  for (Progress& progress : progress_) {
    const std::vector<Option>& options = progress.lane->options;
    const OptionShares shares = SharesOfTier(options, OptionSet().set());
    for (size_t i = 0; i < options.size() && progress.streams[0].usable.any(); ++i) {
      const model::Provider* const provider = options[i].provider;
      if (shares[i] > 0 && provider != nullptr && down.contains(provider->name) && !FallsBackFrom(*provider)) {
        first_attempts[provider].emplace_back(&progress, shares[i]);
      }
    }
  }

  for (const auto& [provider, lanes] : first_attempts) {
    double requests = 0;
    for (const auto& [progress, share] : lanes) {
      requests += share * progress->lane->requests;
    }
    const model::Resilience& rules = provider->resilience;
    const double probes = static_cast<double>(seconds) / std::max(rules.breaker_open.seconds(), 1e-3);
    const double failing =
        rules.breaker_failures <= 0 ? 1 : std::min(1.0, (rules.breaker_failures + probes) / requests);
    for (const auto& [progress, share] : lanes) {
      progress->retried -= share * failing;
      progress->fate.no_retry += share * failing * progress->lane->requests * scale_;
    }
  }
}

std::vector<Fate> Solver::Run() && {
  std::vector<Progress*> active;
  std::vector<Progress*> paced;
  for (Progress& progress : progress_) {
    (progress.paced ? paced : active).push_back(&progress);
    progress.streams[0].waiting = progress.paced ? 0 : progress.lane->requests * progress.retried * scale_;
  }
  Move(active);

  for (size_t second = 0; second < kSeconds && !paced.empty(); ++second) {
    active.clear();
    for (Progress* const progress : paced) {
      progress->streams[0].waiting = progress->lane->curve.At(second) * progress->retried * scale_;
      if (progress->streams[0].waiting > 0) {
        active.push_back(progress);
      }
    }
    for (size_t i = 0; i < paced_.size() && !active.empty(); ++i) {
      paced_[i].bucket.Begin(second);
    }
    Move(active);
  }

  std::vector<Fate> fates;
  for (const Progress& progress : progress_) {
    Fate& fate = fates.emplace_back(progress.fate);
    const double all = std::max(std::accumulate(fate.served.begin(), fate.served.end(), fate.Failed()), 1e-12);
    for (size_t i = 0; i < kOptionsMax; ++i) {
      fate.served[i] /= all;
      fate.stopped[i] /= all;
    }
    fate.no_target /= all;
    fate.no_retry /= all;
  }
  return fates;
}

// A request waits for a quota only if no target has room at once.
void Solver::Move(const std::vector<Progress*>& active) {
  for (const bool may_wait : {false, true}) {
    for (Paced& paced : paced_) {
      paced.full = false;
    }
    // Each round either places all requests or fills a quota.
    for (bool offered = !active.empty(); offered;) {
      offered = false;
      for (Progress* const progress : active) {
        offered |= Offer(*progress, 0);
        offered |= Offer(*progress, 1);
      }
      for (size_t i = 0; i < paced_.size() && offered; ++i) {
        Paced& paced = paced_[i];
        paced.accepted = paced.bucket.Decide(may_wait ? paced.queue : Duration());
        paced.full |= paced.accepted < 1;
      }
      for (size_t i = 0; i < active.size() && offered; ++i) {
        Settle(*active[i]);
      }
    }
  }
  for (Progress* const progress : active) {
    GiveUp(*progress);
  }
}

// Returns true if a quota has to decide.
bool Solver::Offer(Progress& progress, size_t stream) {
  if (progress.streams[stream].waiting <= 0) {
    return false;
  }
  const std::vector<Option>& options = progress.lane->options;
  OptionSet open = progress.streams[stream].usable;
  for (size_t i = 0; i < options.size(); ++i) {
    open[i] = open[i] && (progress.buckets[i] == kNoBucket || !paced_[progress.buckets[i]].full);
  }
  if (open.none()) {
    return false;
  }

  const double waiting = std::exchange(progress.streams[stream].waiting, 0);
  const OptionShares shares = SharesOfTier(options, open);
  bool offered = false;
  for (size_t i = 0; i < options.size(); ++i) {
    const double requests = shares[i] * waiting;
    if (options[i].obstacle == Obstacle::kContextWindow && progress.streams[1].usable.any()) {
      progress.streams[1].waiting += requests;
    } else if (options[i].obstacle != Obstacle::kNone) {
      progress.fate.stopped[i] += requests;
    } else if (progress.buckets[i] == kNoBucket) {
      progress.fate.served[i] += requests;
    } else if (requests > 0) {
      paced_[progress.buckets[i]].bucket.Offer(progress.each[i], requests);
      progress.offered[i] += requests;
      offered = true;
    }
  }
  return offered;
}

void Solver::Settle(Progress& progress) {
  const std::vector<Option>& options = progress.lane->options;
  for (size_t i = 0; i < options.size(); ++i) {
    if (const double requests = std::exchange(progress.offered[i], 0); requests > 0) {
      const double accepted = paced_[progress.buckets[i]].accepted;
      progress.fate.served[i] += accepted * requests;
      progress.streams[options[i].for_long_prompts ? 1 : 0].waiting += (1 - accepted) * requests;
    }
  }
}

// Requests are left only if all their usable options have full quotas, or if they have none.
void Solver::GiveUp(Progress& progress) {
  for (Stream& stream : progress.streams) {
    size_t last = stream.skipped;
    for (size_t i = 0; i < kOptionsMax; ++i) {
      last = stream.usable[i] ? i : last;
    }
    (last == kNoOption ? progress.fate.no_target : progress.fate.stopped[last]) += std::exchange(stream.waiting, 0);
  }
}

}  // namespace

double Fate::Failed() const {
  return std::accumulate(stopped.begin(), stopped.end(), no_target + no_retry);
}

std::string WhyStopped(const Option& option) {
  return option.obstacle != Obstacle::kNone ? option.why : QuotaName(option) + " of " + option.name + " is full";
}

size_t Flows::Add(const Group& group, const Decision& decision, double share) {
  key_.assign(group.requested_model).append("\n").append(decision.rejection).append(decision.by_model ? "\n" : "\t");
  key_.append(decision.alias).append(decision.falls_back ? "\n" : "\t");
  for (const Option& option : decision.options) {
    const int flags = (option.for_long_prompts ? 1 : 0) + (option.lacks_window ? 2 : 0) +
                      (option.lacks_modalities ? 4 : 0) + (option.lacks_price ? 8 : 0) + (option.translated ? 16 : 0);
    absl::StrAppend(&key_, option.name, "\t", option.tier, "\t", option.target, "\t", static_cast<int>(option.weight),
                    "\t", flags, option.why, "\n");
  }
  for (const Excluded& excluded : decision.excluded) {
    absl::StrAppend(&key_, excluded.name, excluded.forbidden ? "\t" : "\n");
  }

  const auto [found, added] = by_key_.try_emplace(key_, lanes_.size());
  if (added) {
    lanes_.push_back({.name = group.requested_model,
                      .alias = decision.alias,
                      .falls_back = decision.falls_back,
                      .by_model = decision.by_model,
                      .rejection = decision.rejection,
                      .options = decision.options,
                      .excluded = decision.excluded,
                      .curve = {group.pulse}});
  }

  Lane& lane = lanes_[found->second];
  const double requests = share * static_cast<double>(group.requests);
  lane.requests += requests;
  lane.curve.Add(group, share);
  for (size_t i = 0; i < decision.options.size(); ++i) {
    QuotaBucket::Load each = decision.options[i].amounts;
    each[QuotaBucket::kRunning] = static_cast<double>(group.latency_us) / 1e6;
    for (size_t unit = 0; unit < each.size(); ++unit) {
      lane.loads[i][unit] += each[unit] * requests;
    }
  }
  return found->second;
}

std::vector<Fate> Flows::Solve(const StringSet& down, double scale) const {
  Solver solver(lanes_, down, scale);
  if (!down.empty()) {
    solver.FailFirstAttempts(down, Span().second);
  }
  return std::move(solver).Run();
}

std::pair<size_t, size_t> Flows::Span() const {
  const auto is_idle = [this](size_t second) {
    return std::ranges::none_of(lanes_, [second](const Lane& lane) { return lane.curve.At(second) > 0; });
  };
  size_t first = 0;
  size_t end = kSeconds;
  while (first < end && is_idle(first)) {
    ++first;
  }
  while (first < end && is_idle(end - 1)) {
    --end;
  }
  return {first, end - first};
}

}  // namespace aurora::plan
