#include "dataplane/limits/config/limits.h"

#include <algorithm>
#include <cmath>

#include "aurora/v1/policy.pb.h"
#include "dataplane/base/types/person.h"
#include "dataplane/limits/config/limit_id.h"
#include "shared/schema/kinds.h"

namespace aurora::snapshot {
namespace {

using model::CountedLimit;
using model::LimitUnit;
using model::LimitWindow;

static_assert(int(LimitWindow::kRunning) == int(quota::Window::kRunning) &&
              int(LimitWindow::kMonth) == int(quota::Window::kMonth));

LimitWindow WindowOf(v1::BudgetPeriod period) {
  switch (period) {
    case v1::BUDGET_PERIOD_HOUR:
      return LimitWindow::kHour;
    case v1::BUDGET_PERIOD_WEEK:
      return LimitWindow::kWeek;
    case v1::BUDGET_PERIOD_MONTH:
      return LimitWindow::kMonth;
    default:
      return LimitWindow::kDay;
  }
}

using Path = std::shared_ptr<const std::string>;

// `limits`: v1::RateLimits or v1::RateLimitSpec. `path`: as in CountedLimit.
template <class Limits>
model::CountedLimits LimitsOf(const std::string& scope, const Path& path, const Limits& limits) {
  model::CountedLimits out;
  const auto add = [&](int64_t max, LimitUnit unit, LimitWindow window) {
    if (max > 0) {
      out.push_back({.id = LimitIdOf(scope, unit, window), .max = max, .unit = unit, .window = window, .path = path});
    }
  };
  add(limits.requests_per_minute(), LimitUnit::kRequests, LimitWindow::kMinute);
  add(limits.requests_per_day(), LimitUnit::kRequests, LimitWindow::kDay);
  add(limits.tokens_per_minute(), LimitUnit::kTokens, LimitWindow::kMinute);
  add(limits.tokens_per_day(), LimitUnit::kTokens, LimitWindow::kDay);
  add(limits.concurrent_requests(), LimitUnit::kRunning, LimitWindow::kRunning);
  out.shrink_to_fit();
  return out;
}

template <class Function>
void ForEach(model::SharedLimits* limits, const Function& function) {
  if (limits != nullptr) {
    for (auto* table : {&limits->by_key, &limits->by_path}) {
      for (auto& [name, list] : *table) {
        std::for_each(list.begin(), list.end(), function);
      }
    }
  }
}

// Requires: by_path is complete.
void IndexChildren(model::SharedLimits& shared) {
  for (const auto& [path, limits] : shared.by_path) {
    const std::string_view parent = model::ParentPath(path);
    const std::string_view name = std::string_view(path).substr(path.rfind('/') + 1);
    if (path.ends_with(model::kEachChild)) {
      shared.defaults.emplace(parent, &limits);
    } else if (name.find_first_of("%~") == std::string_view::npos) {  // otherwise it is spelled as in usage rows
      const std::string of_person = model::PersonPath(parent, model::PersonSegment(name));
      if (!of_person.empty() && of_person != path) {
        std::string& spelling = shared.spellings.try_emplace(of_person, path).first->second;
        spelling = std::min(spelling, path);  // all nodes must choose the same
      }
    }
  }
}

}  // namespace

model::CountedLimits LimitsOfKey(std::string_view key_id, const v1::RateLimits& limits) {
  return LimitsOf("key:" + std::string(key_id), nullptr, limits);
}

void Limits::Add(std::shared_ptr<model::AuthKey> key) {
  if (!key->counted.empty()) {
    limited_ += static_cast<int64_t>(key->counted.size());
    added_.push_back(std::move(key));
  }
}

void Limits::Gone(const model::CountedLimits& limits) {
  limited_ -= static_cast<int64_t>(limits.size());
  for (const CountedLimit& limit : limits) {
    gone_.push_back(limit.id);
  }
}

void Limits::CountApiKey(const std::string& user_path, int change) {
  if ((keys_on_path_[user_path] += change) <= 0) {
    keys_on_path_.erase(user_path);
  }
  shared_stale_ = shared_stale_ || spellings_.contains(user_path);
}

// The paths of keys are case-sensitive: /web and /Web may be two teams.
void Limits::KeepSpellingsOfPeople(model::SharedLimits* shared) {
  spellings_.clear();
  if (shared == nullptr) {
    return;
  }
  spellings_ = shared->spellings;
  for (const auto& [path, spelled] : spellings_) {
    if (keys_on_path_.contains(path)) {
      shared->spellings.erase(path);
    }
  }
}

void Limits::ApplyShared(std::string_view kind, std::string_view id, std::optional<std::string_view> spec) {
  auto& table = kind == schema::kBudget ? budgets_ : rate_limits_;
  if (spec) {
    table.insert_or_assign(std::string(id), std::string(*spec));
  } else if (const auto found = table.find(id); found != table.end()) {
    table.erase(found);
  }
  shared_stale_ = true;
}

void Limits::Clear() {
  shared_stale_ = shared_stale_ || !budgets_.empty() || !rate_limits_.empty();
  budgets_.clear();
  rate_limits_.clear();
  keys_on_path_.clear();
  added_.clear();
  limited_ = 0;
}

std::shared_ptr<model::SharedLimits> Limits::ReadShared() const {
  constexpr std::string_view kKey = "key:";
  constexpr std::string_view kPath = "path:";
  constexpr double kMicro = 1e6;
  constexpr int kAlertPercent = 80;
  auto shared = std::make_shared<model::SharedLimits>();
  for (const auto& [id, bytes] : budgets_) {
    v1::BudgetSpec spec;
    if (!spec.ParseFromString(bytes) || (spec.has_enabled() && !spec.enabled())) {
      continue;
    }
    const std::string_view scope = spec.scope();
    const bool of_key = scope.starts_with(kKey);
    const std::string_view name = scope.substr(of_key ? kKey.size() : std::min(kPath.size(), scope.size()));
    const LimitWindow window = WindowOf(spec.period());
    const double most = static_cast<double>(quota::kUnitsMax);
    (of_key ? shared->by_key : shared->by_path)[name].push_back(
        {.id = LimitIdOf(scope, LimitUnit::kMicroUsd, window),
         .max = std::llround(std::clamp(spec.limit_usd() * kMicro, 0.0, most)),
         .unit = LimitUnit::kMicroUsd,
         .window = window,
         .alert_percent = static_cast<uint8_t>(
             spec.has_alert_percent() ? std::clamp<int64_t>(spec.alert_percent(), 0, 100) : kAlertPercent),
         .reject_unpriced = spec.reject_unpriced(),
         .path = of_key ? nullptr : std::make_shared<const std::string>(name)});
    shared->reject_unpriced = shared->reject_unpriced || spec.reject_unpriced();
  }
  for (const auto& [id, bytes] : rate_limits_) {
    v1::RateLimitSpec spec;
    if (spec.ParseFromString(bytes) && (!spec.has_enabled() || spec.enabled())) {
      const std::string_view path = std::string_view(spec.scope()).substr(std::min(kPath.size(), spec.scope().size()));
      const model::CountedLimits limits = LimitsOf(spec.scope(), std::make_shared<const std::string>(path), spec);
      model::CountedLimits& all = shared->by_path[path];
      all.insert(all.end(), limits.begin(), limits.end());
    }
  }
  IndexChildren(*shared);
  return shared->by_key.empty() && shared->by_path.empty() ? nullptr : shared;
}

absl::Status Limits::PlaceIn(model::Snapshot& snapshot) {
  if (placer_ == nullptr) {
    added_.clear();
    gone_.clear();
    return absl::OkStatus();
  }
  std::vector<CountedLimit*> limits;
  for (const auto& key : added_) {
    for (CountedLimit& limit : key->counted) {
      limits.push_back(&limit);
    }
  }
  std::vector<quota::LimitId> gone = gone_;
  std::shared_ptr<model::SharedLimits> shared = shared_;
  if (shared_stale_) {
    ForEach(shared_.get(), [&gone](const CountedLimit& old) { gone.push_back(old.id); });
    shared = ReadShared();
    KeepSpellingsOfPeople(shared.get());
    ForEach(shared.get(), [&limits](CountedLimit& fresh) { limits.push_back(&fresh); });
  }
  absl::Status status;
  if (!limits.empty() || !gone.empty()) {
    std::vector<quota::Limit> asked;
    asked.reserve(limits.size());
    std::transform(limits.begin(), limits.end(), std::back_inserter(asked), [](const CountedLimit* l) {
      return quota::Limit{l->id, l->max};
    });
    const absl::StatusOr<LimitPlacer::Placed> placed = placer_->Place(asked, gone);
    if (placed.ok()) {
      generation_ = placed->generation;
      for (size_t i = 0; i < limits.size(); ++i) {
        limits[i]->place = placed->places[i];
      }
      gone_.clear();
      shared_ = std::move(shared);
      shared_stale_ = false;
    } else {  // the old limits still count, and the budgets are tried again with the next snapshot
      status = placed.status();
      for (const auto& key : added_) {
        limited_ -= static_cast<int64_t>(key->counted.size());
        key->counted.clear();
      }
    }
    added_.clear();
  } else {
    shared_stale_ = false;
  }
  snapshot.shared_limits = shared_;
  snapshot.limits_generation = generation_;
  snapshot.counts = limited_ > 0 || shared_ != nullptr;
  return status;
}

}  // namespace aurora::snapshot
