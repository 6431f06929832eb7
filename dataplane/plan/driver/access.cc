#include "dataplane/plan/driver/access.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "dataplane/plan/access/survey.h"
#include "dataplane/plan/replay/senders.h"
#include "shared/base/status.h"
#include "shared/uv/core_sharing.h"

namespace aurora::plan {
namespace {

constexpr int kRejectionsNamed = 20;

v1::AccessGrant MessageOfGrant(const std::pair<std::string, std::string>& target, const Grant& grant, int keys) {
  v1::AccessGrant out;
  out.set_provider(target.first);
  out.set_model(target.second);
  out.set_keys(keys);
  out.mutable_names()->Add(grant.names.begin(), grant.names.end());
  out.mutable_guardrails()->Add(grant.guardrails.begin(), grant.guardrails.end());
  out.mutable_budgets()->Add(grant.budgets.begin(), grant.budgets.end());
  return out;
}

// Joins the grants of several keys that have the same target and the same guardrails.
class TeamGrants {
 public:
  void Add(const Reach& reach) {
    for (const auto& [target, grant] : reach.grants) {
      auto& [joined, keys] = grants_.try_emplace({target, grant.guardrails}, grant, 0).first->second;
      ++keys;
      joined.names.insert(grant.names.begin(), grant.names.end());
      std::erase_if(joined.budgets, [&grant](const auto& one) { return !std::ranges::contains(grant.budgets, one); });
    }
  }

  void AppendTo(v1::AccessResult& out) const {
    for (const auto& [key, joined] : grants_) {
      *out.add_grants() = MessageOfGrant(key.first, joined.first, joined.second);
    }
  }

 private:
  using Key = std::pair<std::pair<std::string, std::string>, std::vector<std::string>>;

  std::map<Key, std::pair<Grant, int>> grants_;
};

// `known`: its grants are left out.
void AppendGrants(const model::AuthKey& key, const Reach& reach, const Reach& known, v1::AccessResult& out) {
  for (const auto& [target, grant] : reach.grants) {
    if (!known.grants.contains(target)) {
      v1::AccessGrant& added = *out.add_grants() = MessageOfGrant(target, grant, 1);
      added.set_auth_key_id(key.id);
      added.set_auth_key_name(key.name);
      added.set_user_path(reach.user_path);
    }
  }
}

void NoteOtherRegions(const model::Catalog& catalog, v1::AccessResult& out) {
  for (const auto& [name, regions] : std::map(catalog.elsewhere.begin(), catalog.elsewhere.end())) {
    if (name.ends_with('/') || catalog.aliases.contains(name)) {
      out.add_notes(absl::StrCat("Nodes in the region ", regions, " have further targets for ", name,
                                 "; ask one of them with --node."));
    }
  }
}

}  // namespace

absl::StatusOr<v1::AccessResult> SurveyAccess(const std::shared_ptr<const model::Snapshot>& snapshot,
                                              const v1::AccessQuery& query, int64_t unix_s) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::microseconds(kSurveyWithin.micros());
  const Senders senders(*snapshot);
  Survey survey(snapshot, {query.provider(), query.model()}, unix_s * 1'000'000);
  uv::CoreSharing core;
  TeamGrants team;
  v1::AccessResult out;
  for (const v1::AccessQuery::Caller& caller : query.callers()) {
    core.Offer();
    if (std::chrono::steady_clock::now() > deadline) {
      return absl::DeadlineExceededError("there are too many keys and models to try them all; name a team or a model");
    }
    const model::KeySecret* const secret = senders.SecretOf(caller.auth_key_id());
    if (secret == nullptr) {
      continue;  // No request can be made with a key that has no secret.
    }
    const model::AuthKey& key = *secret->key;
    if (query.only_budgets()) {
      if (!survey.HasBudget(key)) {
        out.add_keys_without_budget(key.id);
      }
      continue;
    }

    const Reach reach = survey.Of(*secret, caller.person());
    if (!reach.rejection.empty() && out.notes_size() < kRejectionsNamed) {
      out.add_notes(absl::StrCat("Requests with the key \"", key.name, "\" are rejected. ", reach.rejection));
    }
    query.merge() ? team.Add(reach) : AppendGrants(key, reach, Reach(), out);
    const bool has_people = caller.person().empty() && survey.IsSharedByPeople(key);
    for (const std::string& person : has_people ? survey.PeopleWithOwnRules(key) : std::set<std::string>()) {
      AppendGrants(key, survey.Of(*secret, person), reach, out);
    }
  }

  team.AppendTo(out);
  NoteOtherRegions(*snapshot->catalog, out);
  return out;
}

}  // namespace aurora::plan
