#include "controlplane/admin/handlers/traffic/budgets.h"

#include <utility>

#include "controlplane/admin/handlers/budgets/forecast.h"
#include "controlplane/admin/handlers/traffic/keys_and_limits.h"
#include "controlplane/admin/handlers/traffic/person_filter.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/verdicts/limits.h"

namespace aurora::admin {
namespace {

std::string DefaultBelow(std::string_view path) {
  return std::string(path == "/" ? "" : path) + "/*";
}

const v1::LimitState* FindBudget(const Budgets::ByName& budgets, std::string_view name) {
  const auto found = budgets.find(name);
  return found == budgets.end() ? nullptr : &found->second;
}

const v1::LimitState* MoreUsed(const v1::LimitState* first, const v1::LimitState* second) {
  return first == nullptr || (second != nullptr && IsMoreUsed(*second, *first)) ? second : first;
}

}  // namespace

std::string_view ParentOf(std::string_view path) {
  const size_t slash = path.rfind('/');
  return slash == 0 || slash == std::string_view::npos ? "/" : path.substr(0, slash);
}

Budgets::Budgets(Caller caller, const config::Config& config, int64_t now_s, std::string_view only_key)
    : caller_(std::move(caller)), config_(config), now_s_(now_s) {
  Add(AskForAllLimits(config_, only_key));
}

bool Budgets::MaySee(std::string_view path) const {
  return caller_.role != access::kTeam || access::Covers(caller_.user_path, path);
}

void Budgets::Add(absl::StatusOr<v1::ListLimitsResponse> limits) {
  if (!limits.ok()) {
    return;
  }
  for (v1::LimitState& limit : *limits->mutable_limits()) {
    const bool of_key = !limit.auth_key_id().empty();
    if (limit.unit() != "micro_usd") {
      continue;
    }
    if (limit.user_path().ends_with("/*")) {
      defaults_.insert(limit.user_path());
    }
    SetForecast(now_s_, limit);
    *limit.mutable_verdict() = verdicts::JudgeLimit(limit);
    if (!of_key && MaySee(limit.user_path())) {
      all_of_paths_.emplace(limit.user_path(), limit);
    }
    if (limit.model_budget().empty() && (of_key || MaySee(limit.user_path()))) {  // rows show the spend on all models
      v1::LimitState& kept = of_key ? by_key_[limit.auth_key_id()] : by_path_[limit.user_path()];
      if (kept.unit().empty() || IsMoreUsed(limit, kept)) {
        kept = std::move(limit);
      }
    }
  }
}

void Budgets::ReadInstances(std::span<const std::string_view> paths) {
  std::set<std::string_view> children;
  for (std::string_view path : paths) {
    for (; !defaults_.empty() && path.size() > 1 && MaySee(path); path = ParentOf(path)) {
      if (defaults_.contains(DefaultBelow(ParentOf(path)))) {
        children.insert(path);
      }
    }
  }
  Add(AskForInstances(config_, children));
}

void Budgets::Respell(const std::function<bool(const std::string& path, const std::string& lower)>& is_person) {
  for (auto at = by_path_.begin(); at != by_path_.end();) {
    const std::string lower = PathAsPerson(caller_, at->first);
    const bool moved = !lower.empty() && is_person(at->first, lower) && by_path_.emplace(lower, at->second).second;
    at = moved ? by_path_.erase(at) : std::next(at);
  }
}

const v1::LimitState* Budgets::OfPath(std::string_view path) const {
  return FindBudget(by_path_, path);
}

std::vector<const v1::LimitState*> Budgets::AllOfPath(std::string_view path) const {
  std::vector<const v1::LimitState*> all;
  for (auto [at, end] = all_of_paths_.equal_range(path); at != end; ++at) {
    all.push_back(&at->second);
  }
  return all;
}

bool Budgets::IsRejectedAbove(std::string_view path) const {
  while (path.size() > 1) {
    path = ParentOf(path);
    if (const v1::LimitState* const budget = OfPath(path); budget != nullptr && IsRejecting(*budget)) {
      return true;
    }
  }
  return false;
}

const v1::LimitState* Budgets::OfKey(std::string_view id, std::string_view path) const {
  const v1::LimitState* most = FindBudget(by_key_, id);
  // Requests that name no person share the default. An unused one says nothing about a key whose requests name one.
  if (const v1::LimitState* shared = OfPath(DefaultBelow(path)); shared != nullptr && shared->used() > 0) {
    most = MoreUsed(most, shared);
  }
  for (; path.size() > 1; path = ParentOf(path)) {
    most = MoreUsed(most, OfPath(path));
  }
  return MoreUsed(most, OfPath("/"));
}

}  // namespace aurora::admin
