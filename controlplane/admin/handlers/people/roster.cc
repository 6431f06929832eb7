#include "controlplane/admin/handlers/people/roster.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "controlplane/admin/handlers/budgets/forecast.h"
#include "controlplane/policy/rbac/rights.h"
#include "shared/base/user_path.h"

namespace aurora::admin {
namespace {

constexpr int kPeopleOfBudgetMax = 20;

void AddToDefault(const v1::LimitState& own, std::string_view state, v1::LimitState& fallback) {
  if (state == kWithinBudget) {
    return;
  }
  fallback.set_people_over_budget(fallback.people_over_budget() + (state == kOverBudget ? 1 : 0));
  fallback.set_people_near_limit(fallback.people_near_limit() + (state == kNearLimit ? 1 : 0));

  auto& people = *fallback.mutable_people();
  v1::BudgetOfPerson& person = *people.Add();
  person.set_user_path(own.user_path());
  person.set_used(own.used());
  person.set_state(std::string(state));
  std::stable_sort(people.pointer_begin(), people.pointer_end(),
                   [](const auto* a, const auto* b) { return a->used() > b->used(); });
  if (people.size() > kPeopleOfBudgetMax) {
    people.RemoveLast();
  }
}

}  // namespace

PeopleRoster::PeopleRoster(const Caller& caller, std::string paths, std::string only, const Spending& spending)
    : caller_(caller), paths_(std::move(paths)), only_(std::move(only)), directory_(*spending.directory) {
  for (const auto& [values, sums] : spending.report->groups) {
    if (Member* const member = Add(directory_.PersonAt(values.front()), values.front())) {
      member->usage.Add(sums);
      member->paths.insert(values.front());
    }
  }
  for (const auto& [id, key] : directory_.keys()) {
    if (Member* const member = key.revoked ? nullptr : Add(key.owner.name, key.owner.path)) {
      ++member->keys;
      member->paths.insert(key.owner.path);
    }
  }
  for (const auto& [name, block] : directory_.blocks()) {
    if (block.active()) {
      Add(name, block.user_path());
    }
  }
}

PeopleRoster::Member* PeopleRoster::Add(const std::string& name, std::string_view path) {
  const bool wanted = !name.empty() && (only_.empty() || name == only_);
  return wanted && access::Covers(paths_, path) ? &members_[name] : nullptr;
}

void PeopleRoster::Fill(Budgets& budgets, google::protobuf::RepeatedPtrField<v1::Person>& out) const {
  std::vector<std::string_view> all_paths;
  for (const auto& [name, member] : members_) {
    all_paths.insert(all_paths.end(), member.paths.begin(), member.paths.end());
  }
  budgets.ReadInstances(all_paths);

  for (const auto& [name, member] : members_) {
    v1::Person& person = *out.Add();
    person.set_name(name);
    person.set_keys(member.keys);
    for (const std::string_view path : member.paths) {
      person.add_user_paths(std::string(path));
      const std::string_view team = directory_.TeamOf(path);
      if (!team.empty() && std::count(person.teams().begin(), person.teams().end(), team) == 0) {
        person.add_teams(std::string(team));
      }
    }

    person.set_requests(member.usage[sums::kRequests]);
    person.set_errors(member.usage[sums::kErrors]);
    person.set_cost_nano_usd(member.usage[sums::kCostNanoUsd]);
    person.set_unpriced(member.usage[sums::kUnpriced]);
    person.set_estimated(member.usage[sums::kEstimated]);
    if (member.usage.last_start_s > 0) {
      person.mutable_last_used_at()->set_seconds(member.usage.last_start_s);
    }
    FillBudget(member, budgets, person);
    FillBlocks(member, person);
  }
}

void PeopleRoster::FillBudget(const Member& member, const Budgets& budgets, v1::Person& out) {
  bool is_team_over = false;
  for (std::string_view path : member.paths) {
    const v1::LimitState* const own = budgets.OfPath(path);
    if (own != nullptr && (!out.has_budget() || IsMoreUsed(*own, out.budget()))) {
      *out.mutable_budget() = *own;
    }
    is_team_over = is_team_over || budgets.IsRejectedAbove(path);
  }

  const std::string_view own_state = StateOfPerson(out.budget());
  out.set_state(std::string(is_team_over && own_state != kOverBudget ? kTeamOverBudget : own_state));
}

// A team learns that a wider block applies to its member, but not who made it or why.
void PeopleRoster::FillBlocks(const Member& member, v1::Person& out) const {
  for (auto [at, end] = directory_.blocks().equal_range(out.name()); at != end; ++at) {
    const std::string& scope = at->second.user_path();
    const bool applies = std::ranges::any_of(member.paths, [&scope](auto path) { return IsWithinPath(path, scope); });
    if (!at->second.active() || (!applies && !access::Covers(paths_, scope))) {
      continue;
    }

    out.set_state("blocked");
    v1::PersonBlockSpec& block = *out.add_blocks() = at->second;
    if (caller_.role == access::kTeam && (scope.empty() || !access::Covers(caller_.user_path, scope))) {
      block.clear_actor();
      block.clear_reason();
    }
  }
}

void AddPeopleToDefaults(const Spending& spending, Budgets& budgets, v1::ListLimitsResponse& limits) {
  using Siblings = std::tuple<std::string_view, std::string_view, std::string_view>;
  const auto siblings_of = [](const v1::LimitState& budget) {
    return Siblings(PathAbove(budget.user_path()), budget.window(), budget.model_budget());
  };
  std::map<Siblings, v1::LimitState*> defaults;
  std::set<std::string_view> parents;
  for (v1::LimitState& limit : *limits.mutable_limits()) {
    if (limit.unit() == "micro_usd" && limit.user_path().ends_with("/*")) {
      limit.set_people_over_budget(0);
      limit.set_people_near_limit(0);
      defaults[siblings_of(limit)] = &limit;
      parents.insert(PathAbove(limit.user_path()));
    }
  }

  // A child with paths below it has one instance for all of them.
  std::set<std::string_view> children;
  for (const auto& [values, sums] : spending.report->groups) {
    for (std::string_view path = values.front(); !path.empty(); path = PathAbove(path)) {
      if (parents.contains(PathAbove(path))) {
        children.insert(path);
      }
    }
  }
  budgets.ReadInstances(std::vector<std::string_view>(children.begin(), children.end()));

  for (const std::string_view path : children) {
    for (const v1::LimitState* const own : budgets.AllOfPath(path)) {
      const auto fallback = defaults.find(siblings_of(*own));
      if (fallback != defaults.end() && !spending.directory->teams().contains(path)) {
        AddToDefault(*own, StateOfPerson(*own), *fallback->second);
      }
    }
  }
}

}  // namespace aurora::admin
