#include "dataplane/limits/config/spending.h"

#include <algorithm>
#include <cmath>
#include <memory>
#include <optional>
#include <utility>

#include "aurora/v1/policy.pb.h"
#include "dataplane/limits/admission/budgets.h"
#include "dataplane/limits/config/limit_id.h"
#include "shared/base/lower_case.h"
#include "shared/base/status.h"

namespace aurora::snapshot {
namespace {

// Absent for a period of a later version.
std::optional<model::LimitWindow> WindowOf(v1::BudgetPeriod period) {
  switch (period) {
    case v1::BUDGET_PERIOD_HOUR:
      return model::LimitWindow::kHour;
    case v1::BUDGET_PERIOD_DAY:
      return model::LimitWindow::kDay;
    case v1::BUDGET_PERIOD_WEEK:
      return model::LimitWindow::kWeek;
    case v1::BUDGET_PERIOD_MONTH:
      return model::LimitWindow::kMonth;
    case v1::BUDGET_PERIOD_TOTAL:
      return model::LimitWindow::kTotal;
    default:
      return std::nullopt;
  }
}

int64_t MicroUsdOf(double usd) {
  return std::llround(std::clamp(usd * 1e6, 0.0, static_cast<double>(quota::kUnitsMax)));
}

using model::LimitUnit;
using model::LimitWindow;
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

std::shared_ptr<const std::string> PathIn(std::string_view scope) {
  return scope.starts_with("key:") ? nullptr : std::make_shared<const std::string>(OwnerIn(scope));
}

template <class Spec>
bool ParseEnabled(const std::string& bytes, Spec& spec) {
  return spec.ParseFromString(bytes) && (!spec.has_enabled() || spec.enabled());
}

template <class Spec>
absl::StatusOr<model::LimitWindow> WindowOfBudget(const Spec& spec) {
  if (const std::optional<model::LimitWindow> window = WindowOf(spec.period())) {
    return *window;
  }
  return InvalidArgument("a budget of " + spec.scope() + " is not enforced: its period " +
                         std::to_string(spec.period()) + " is not hour, day, week, month or total");
}

// `counter`: what its id is made of.
template <class Spec>
model::CountedLimit& AddBudgetOf(const Spec& spec, model::LimitWindow window, std::string_view counter,
                                 tz::Zone default_zone, model::SharedLimits& shared) {
  constexpr int kAlertPercent = 80;
  const int percent = spec.has_alert_percent() ? std::clamp(spec.alert_percent(), 0, 100) : kAlertPercent;
  const tz::Zone zone = tz::ZoneOfPeriod(model::NameOfWindow(window), spec.time_zone(), default_zone);
  model::CountedLimit budget{.id = LimitIdOf(counter, model::LimitUnit::kMicroUsd, window, zone),
                             .max = MicroUsdOf(spec.limit_usd()),
                             .unit = model::LimitUnit::kMicroUsd,
                             .window = window,
                             .alert_percent = static_cast<uint8_t>(percent),
                             .zone = zone,
                             .path = PathIn(spec.scope())};
  auto& table = budget.path == nullptr ? shared.by_key : shared.by_path;
  return table[OwnerIn(spec.scope())].emplace_back(std::move(budget));
}

std::string RecordedPath(const StringMap<int64_t>& keys_on_path, const std::string& path) {
  const std::string lower = LowerCasePath(path);
  return keys_on_path.contains(path) || keys_on_path.contains(lower) ? path : lower;
}

void AddImportedSpend(const v1::BudgetSpec& spec, BudgetTime& time, model::CountedLimit& budget) {
  const int64_t until_s = spec.has_imported_until() ? spec.imported_until().seconds() : INT64_MAX;
  if (spec.imported_usd() > 0 && time.unix_s < until_s) {
    model::BudgetTerms terms;
    terms.imported = MicroUsdOf(spec.imported_usd());
    budget.terms = std::make_shared<const model::BudgetTerms>(std::move(terms));
    time.stale_from_s = std::min(time.stale_from_s, until_s);
  }
}

bool CreditApplies(const v1::CreditSpec& spec, model::LimitWindow window, int64_t unix_s) {
  if (window == model::LimitWindow::kTotal) {
    return !spec.has_expires_at() || unix_s < spec.expires_at().seconds();
  }
  const std::string_view period = model::NameOfWindow(window);
  const tz::Zone zone = tz::ZoneOfPeriod(period, spec.time_zone(), tz::kUtc);
  return tz::PeriodAt(period, zone, unix_s).until_s == spec.expires_at().seconds();
}

}  // namespace

std::string_view OwnerIn(std::string_view scope) {
  return scope.substr(scope.find(':') + 1);
}

std::string LowerCasePath(const std::string& path) {
  const size_t name = path.rfind('/') + 1;
  return name == 0 ? path : path.substr(0, name) + Utf8ToLower(path.substr(name));
}

model::CountedLimits LimitsOfKey(std::string_view key_id, const v1::RateLimits& limits) {
  return LimitsOf("key:" + std::string(key_id), nullptr, limits);
}

tz::Zone ZoneOfCalendar(const std::string& bytes) {
  v1::CalendarSpec spec;
  return spec.ParseFromString(bytes) ? tz::Find(spec.time_zone()).value_or(tz::kUtc) : tz::kUtc;
}

absl::Status AddBudget(const std::string& bytes, BudgetTime& time, model::SharedLimits& shared) {
  if (v1::BudgetSpec spec; ParseEnabled(bytes, spec)) {
    AURORA_ASSIGN_OR_RETURN(const model::LimitWindow window, WindowOfBudget(spec));
    model::CountedLimit& budget = AddBudgetOf(spec, window, spec.scope(), time.default_zone, shared);
    AddImportedSpend(spec, time, budget);
    budget.reject_unpriced = spec.reject_unpriced();
    budget.people_only = spec.people_only();
  }
  return absl::OkStatus();
}

// Other patterns need another counter. So does a budget that is created again, because repricing skips a deleted one.
absl::Status AddModelBudget(const std::string& bytes, tz::Zone default_zone,
                            std::span<const provider::StoredModel> stored, model::SharedLimits& shared) {
  v1::ModelBudgetSpec spec;
  if (!ParseEnabled(bytes, spec)) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(const model::LimitWindow window, WindowOfBudget(spec));
  model::BudgetTerms terms{spec.name(), {spec.models().begin(), spec.models().end()}};
  std::sort(terms.models.begin(), terms.models.end());
  terms.stored_models = provider::EntriesOfStoredModels(terms.models, stored);
  std::string counter = spec.scope() + "\n" + spec.name() + "\n" + std::to_string(spec.created_at().seconds()) + "." +
                        std::to_string(spec.created_at().nanos());
  for (const std::string& pattern : terms.models) {
    counter.append("\n").append(pattern);
  }
  AddBudgetOf(spec, window, counter, default_zone, shared).terms =
      std::make_shared<const model::BudgetTerms>(std::move(terms));
  return absl::OkStatus();
}

void AddRateLimit(const std::string& bytes, model::SharedLimits& shared) {
  if (v1::RateLimitSpec spec; ParseEnabled(bytes, spec)) {
    const std::string_view path = OwnerIn(spec.scope());
    const model::CountedLimits limits = LimitsOf(spec.scope(), std::make_shared<const std::string>(path), spec);
    model::CountedLimits& all = shared.by_path[path];
    all.insert(all.end(), limits.begin(), limits.end());
  }
}

void AddSessionCap(const std::string& bytes, model::SharedLimits& shared) {
  if (v1::SessionCapSpec spec; ParseEnabled(bytes, spec)) {
    constexpr int64_t kNoLimit = model::SessionCap::kNoLimit;
    const int64_t cost = spec.limit_usd() > 0 ? std::max<int64_t>(MicroUsdOf(spec.limit_usd()), 1) : 0;
    shared.session_caps[OwnerIn(spec.scope())] = {
        .requests = {.max = spec.has_max_requests() ? spec.max_requests() : kNoLimit, .path = PathIn(spec.scope())},
        .cost = {.max = spec.has_limit_usd() ? cost : kNoLimit,
                 .unit = model::LimitUnit::kMicroUsd,
                 .path = PathIn(spec.scope())},
        .header = spec.header(),
        .required = spec.require_session()};
  }
}

void AddCredit(const std::string& bytes, int64_t unix_s, model::SharedLimits& shared) {
  v1::CreditSpec spec;
  const std::optional<model::LimitWindow> period = spec.ParseFromString(bytes) ? WindowOf(spec.period()) : std::nullopt;
  if (period.has_value() && CreditApplies(spec, *period, unix_s)) {
    shared.credits[OwnerIn(spec.scope())].push_back({*period, spec.model_budget(), MicroUsdOf(spec.amount_usd())});
  }
}

void RespellCredits(const StringMap<int64_t>& keys_on_path, model::SharedLimits& shared) {
  const auto written = shared.credits;
  for (const auto& [path, credits] : written) {
    if (const std::string recorded = RecordedPath(keys_on_path, path); recorded != path) {
      std::vector<model::Credit>& all = shared.credits[recorded];
      all.insert(all.end(), credits.begin(), credits.end());
    }
  }
}

void AddJob(const HeldJob& job, model::SharedLimits& shared) {
  const auto add = [&](std::string_view owner) {
    std::vector<model::HeldByJobs>& all = shared.jobs[owner];
    const auto same = std::ranges::find_if(all, [&job](const model::HeldByJobs& one) {
      return one.provider == job.held.provider && one.model == job.held.model;
    });
    if (same == all.end()) {
      all.push_back(job.held);
    } else {
      same->amount = std::min(same->amount + job.held.amount, quota::kUnitsMax);
    }
  };
  add(job.auth_key_id);

  // Jobs on a path itself, which name no person, share its default budgets.
  const std::string_view own = job.user_path.empty() ? std::string_view("/") : job.user_path;
  add(std::string(own == "/" ? "" : own).append(model::kEachChild));
  for (std::string_view path = own; !path.empty(); path = model::ParentPath(path)) {
    add(path);
  }
}

void ApplyCredits(const StringMap<int64_t>& keys_on_path, const model::SharedLimits& shared, const std::string& owner,
                  model::CountedLimit& limit) {
  if (!shared.credits.empty()) {
    charges::AddCredits(shared, RecordedPath(keys_on_path, owner), limit);
  }
  if (!shared.jobs.empty()) {
    charges::SetHeldByJobs(shared, RecordedPath(keys_on_path, owner), limit);
  }
}

}  // namespace aurora::snapshot
