// The list of people, and the page of one. Source: docs/reference/teams-and-people.md#people.
#include <algorithm>
#include <map>
#include <set>

#include "controlplane/admin/handlers/access/admin_tokens.h"
#include "controlplane/admin/handlers/access/personal_keys.h"
#include "controlplane/admin/handlers/access/token_uses.h"
#include "controlplane/admin/handlers/budgets/forecast.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/listing.h"
#include "controlplane/admin/handlers/people/names.h"
#include "controlplane/admin/handlers/people/roster.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "shared/signin/person.h"

namespace aurora::admin {
namespace {

v1::GetUsageSummaryRequest UsageOfPaths(const std::string& paths, const std::string& period) {
  v1::GetUsageSummaryRequest request;
  request.set_group_by("user_path");
  request.set_period(period.empty() ? "this_month" : period);
  request.mutable_filter()->set_user_path(paths);
  return request;
}

// The report is grouped by user_path and auth_key.
void AddKeysOfPerson(Spending& spending, v1::GetPersonResponse& out) {
  const std::string& person = out.person().name();
  std::map<std::string, sums::Sums> usage;
  for (const auto& [id, key] : spending.directory->keys()) {
    if (key.owner.name == person || key.contact == person) {
      usage[id];
    }
  }
  for (const auto& [values, sums] : spending.report->groups) {
    if (spending.directory->PersonAt(values.front()) == person) {
      usage[values.back()].Add(sums);
    }
  }

  std::erase_if(spending.keys, [&usage](const v1::KeyUsage& key) { return !usage.contains(key.id()); });
  std::ranges::sort(spending.keys, {}, &v1::KeyUsage::name);
  for (v1::KeyUsage& key : spending.keys) {
    const sums::Sums& sums = usage[key.id()];
    key.set_requests(sums[sums::kRequests]);
    key.set_cost_nano_usd(sums[sums::kCostNanoUsd]);
    key.set_unpriced(sums[sums::kUnpriced]);
    key.set_estimated(sums[sums::kEstimated]);
    if (sums.last_start_s > 0) {
      key.mutable_last_used_at()->set_seconds(sums.last_start_s);
    }
    *out.add_keys() = std::move(key);
  }
}

void AddBudgetsOfPerson(const Budgets& budgets, v1::GetPersonResponse& out) {
  std::set<std::string_view> seen;
  for (std::string_view path : out.person().user_paths()) {
    for (; seen.insert(path).second; path = ParentOf(path)) {
      for (const v1::LimitState* const budget : budgets.AllOfPath(path)) {
        *out.add_budgets() = *budget;
      }
    }
  }
  for (v1::KeyUsage& key : *out.mutable_keys()) {
    if (const v1::LimitState* budget = budgets.OfKey(key.id(), "");
        budget != nullptr && !budget->auth_key_id().empty()) {
      *key.mutable_budget() = *budget;
      (*out.add_budgets() = *budget).set_auth_key_name(key.name());
    }
  }
}

absl::Status UnknownPerson(const std::string& name) {
  return NotFound("no person " + kinds::Quote(name) + " owns a key, is blocked or has sent a request in this period");
}

// A person who has nothing else is known by these. A team sees none of them, because they belong to no path.
absl::Status AddOtherCredentials(const Deps& deps, const Caller& caller, const std::string& name, store::Reader& reader,
                                 v1::GetPersonResponse& out) {
  const bool is_known = out.has_person();
  if (caller.role == access::kTeam) {
    return is_known ? absl::OkStatus() : UnknownPerson(name);
  }

  AURORA_ASSIGN_OR_RETURN(const v1::PersonalKeysSpec personal, LoadPersonalKeys(reader, name, deps.unix_ms() / 1000));
  for (const v1::PersonalKey& key : personal.keys()) {
    v1::OwnedPersonalKey& shown = *out.add_personal_keys();
    shown.set_name(key.name());
    shown.set_hint(key.hint());
    shown.mutable_created_at()->set_seconds(key.created_unix_s());
    shown.mutable_expires_at()->set_seconds(key.expires_unix_s());
  }

  AURORA_ASSIGN_OR_RETURN(std::vector<v1::AdminToken> tokens, ReadAdminTokens(reader));
  for (v1::AdminToken& token : tokens) {
    if (token.owner() == name) {
      *out.add_admin_tokens() = std::move(token);
    }
  }

  if (!is_known && out.personal_keys().empty() && out.admin_tokens().empty()) {
    return UnknownPerson(name);
  }
  if (!is_known) {
    out.mutable_person()->set_name(name);
    out.mutable_person()->set_state(std::string(kWithinBudget));
  }
  return absl::OkStatus();
}

Reply<v1::GetPersonResponse> AddingTokenUses(const Deps& deps, Reply<v1::GetPersonResponse> reply) {
  return [&deps, reply = std::move(reply)](const absl::StatusOr<v1::GetPersonResponse>& page) {
    if (!page.ok() || page->admin_tokens().empty()) {
      reply(page);
      return;
    }
    CollectTokenUses(deps, [reply, out = *page](const v1::TokenUses& uses) mutable {
      for (v1::AdminToken& token : *out.mutable_admin_tokens()) {
        SetLastUse(uses, token);
      }
      reply(std::move(out));
    });
  };
}

}  // namespace

void TrafficCalls::Handle(const Caller& c, const v1::ListPeopleRequest& r, Reply<v1::ListPeopleResponse> reply) {
  if (const std::string& s = r.state(); !s.empty() && s != kWithinBudget && s != kNearLimit && s != kOverBudget &&
                                        s != kTeamOverBudget && s != "blocked") {
    reply(kinds::Bad(
        "state",
        kinds::Quote(s) + " is unknown; allowed are active, near_limit, over_budget, team_over_budget, blocked"));
    return;
  }

  const std::string paths = r.filter().user_path().empty() ? "/" : kinds::AskedUserPath(r.filter().user_path());
  const auto build = [c, r, paths](Spending& spending, Budgets& budgets) -> absl::StatusOr<v1::ListPeopleResponse> {
    v1::ListPeopleResponse out;
    auto& people = *out.mutable_people();
    PeopleRoster(c, paths, /*only=*/"", spending).Fill(budgets, people);
    const auto has_other_state = [&r](const v1::Person& one) { return !r.state().empty() && one.state() != r.state(); };
    people.erase(std::remove_if(people.begin(), people.end(), has_other_state), people.end());

    out.mutable_nodes()->Add(spending.report->nodes.begin(), spending.report->nodes.end());
    AURORA_RETURN_IF_ERROR(Arrange(QueryOf(r, "-cost_nano_usd"), &out));
    return out;
  };
  FromSpending<v1::ListPeopleResponse>({deps_, *deps_.usage, worker_, ContinuesList(r), std::nullopt}, c,
                                       UsageOfPaths(paths, r.period()), build, std::move(reply));
}

void TrafficCalls::Handle(const Caller& c, const v1::GetPersonRequest& r, Reply<v1::GetPersonResponse> reply) {
  const absl::StatusOr<std::string> person = PersonCalled("name", r.name());
  if (!person.ok()) {
    reply(person.status());
    return;
  }
  v1::GetUsageSummaryRequest request = UsageOfPaths(PathsOf(c), r.period());
  request.set_group_by("user_path,auth_key");
  request.mutable_filter()->set_person(*person);

  const auto build = [c, name = *person](Spending& spending,
                                         Budgets& budgets) -> absl::StatusOr<v1::GetPersonResponse> {
    google::protobuf::RepeatedPtrField<v1::Person> found;
    PeopleRoster(c, PathsOf(c), name, spending).Fill(budgets, found);
    v1::GetPersonResponse out;
    if (!found.empty()) {
      *out.mutable_person() = found[0];
      AddKeysOfPerson(spending, out);
      AddBudgetsOfPerson(budgets, out);
    }
    out.mutable_nodes()->Add(spending.report->nodes.begin(), spending.report->nodes.end());
    return out;
  };
  const auto complete = [this, c, name = *person, done = AddingTokenUses(deps_, std::move(reply))](
                            const absl::StatusOr<v1::GetPersonResponse>& page) {
    ReplyFromStore(*deps_.store, done, [=, this](store::Reader& reader, v1::GetPersonResponse* out) -> absl::Status {
      AURORA_ASSIGN_OR_RETURN(*out, page);
      return AddOtherCredentials(deps_, c, name, reader, *out);
    });
  };
  FromSpending<v1::GetPersonResponse>({deps_, *deps_.usage, worker_, /*reuse=*/false, PathsOf(c)}, c, request, build,
                                      complete);
}

}  // namespace aurora::admin
