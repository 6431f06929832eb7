// ListAccess: chooses the keys and people that a question is about, and has the data plane find what they can reach.
// Source: docs/reference/access-review.md.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/listing.h"
#include "controlplane/admin/handlers/people/names.h"
#include "controlplane/admin/handlers/review/survey_call.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage_copies/keeper.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/service/on_worker.h"

namespace aurora::admin {
namespace {

using KeyIds = std::set<std::string>;

// Returns "group sales", "every other token" or "".
std::string SignInOf(const config::Jwt& jwt, const std::string& id, const std::string& name) {
  std::string text;
  for (const config::Jwt::Rule& rule : jwt.enabled() ? jwt.Rules() : std::vector<config::Jwt::Rule>()) {
    if (rule.key == id || rule.key == name) {
      absl::StrAppend(&text, text.empty() ? "" : ", ", "group ", rule.group);
    }
  }
  if (jwt.enabled() && !jwt.default_key.empty() && (jwt.default_key == id || jwt.default_key == name)) {
    absl::StrAppend(&text, text.empty() ? "" : ", ", "every other token");
  }
  return text;
}

// One question, with the ids and names of its filter resolved.
class AccessQuestion {
 public:
  // `used_keys`: those with which the filter's person has sent requests.
  AccessQuestion(const v1::UsageFilter& filter, const people::Directory& directory, KeyIds used_keys)
      : filter_(filter),
        paths_(filter.user_path().empty() ? "/" : filter.user_path()),
        directory_(directory),
        used_keys_(std::move(used_keys)) {}

  absl::StatusOr<v1::AccessQuery> Query() const {
    v1::AccessQuery query;
    query.set_provider(filter_.provider());
    query.set_model(filter_.model());
    query.set_merge(filter_.auth_key_id().empty() && filter_.person().empty() && !NamesTarget());

    std::map<std::pair<std::string_view, std::string_view>, const people::Directory::Key*> by_name;
    for (const auto& [id, key] : directory_.keys()) {
      if (access::Covers(paths_, key.user_path) && Concerns(id, key)) {
        by_name[{key.name, id}] = &key;
      }
    }
    if (by_name.empty() && !filter_.auth_key_id().empty()) {
      return NotFound("auth_key_id: there is no API key " + kinds::Quote(filter_.auth_key_id()));
    }
    for (const auto& [name_and_id, key] : by_name) {
      v1::AccessQuery::Caller& caller = *query.add_callers();
      caller.set_auth_key_id(std::string(name_and_id.second));
      caller.set_person(key->names_people || key->serves_tokens ? filter_.person() : "");
    }
    return query;
  }

  void AddNotes(const config::Jwt& jwt, const v1::AccessQuery& query, v1::ListAccessResponse& out) const {
    const bool has_person = !filter_.person().empty();
    if (query.callers().empty()) {
      out.add_notes(has_person ? kinds::Quote(filter_.person()) + " owns no API key, and has used none in 90 days."
                               : "There is no working API key at or below " + paths_ + ".");
    }
    if (NamesTarget() && out.grants().empty()) {
      out.add_notes(
          "No such request would be admitted. If that is unexpected, compare the name with the served models.");
    }
    if (has_person && filter_.auth_key_id().empty() && jwt.enabled()) {
      out.add_notes(
          "Only the identity provider knows a person's groups, so this has the keys that their sign-ins and personal "
          "keys have used in 90 days. Name a key as well to see what another group would give them.");
    }
  }

 private:
  bool NamesTarget() const { return !filter_.provider().empty() || !filter_.model().empty(); }

  // The data plane says why a key that was named, or that a person owns, does not work.
  bool Concerns(const std::string& id, const people::Directory::Key& key) const {
    const std::string& person = filter_.person();
    if (!filter_.auth_key_id().empty()) {
      return id == filter_.auth_key_id();
    }
    if (person.empty()) {
      return key.enabled && !key.revoked;
    }
    return !key.revoked && (key.owner.name == person || key.contact == person || used_keys_.contains(id));
  }

  const v1::UsageFilter& filter_;
  const std::string paths_;
  const people::Directory& directory_;
  const KeyIds used_keys_;
};

absl::StatusOr<v1::ListAccessResponse> AnswerAccess(const config::Config& config, const v1::ListAccessRequest& request,
                                                    const people::Directory& directory, KeyIds used_keys) {
  const AccessQuestion question(request.filter(), directory, std::move(used_keys));
  AURORA_ASSIGN_OR_RETURN(const v1::AccessQuery query, question.Query());
  AURORA_ASSIGN_OR_RETURN(v1::AccessResult result, CallSurvey(config, query));

  v1::ListAccessResponse out;
  out.mutable_grants()->Swap(result.mutable_grants());
  out.mutable_notes()->Swap(result.mutable_notes());
  for (v1::AccessGrant& grant : *out.mutable_grants()) {
    const auto key = directory.keys().find(grant.auth_key_id());
    if (key != directory.keys().end() && key->second.serves_tokens) {
      grant.set_sign_in(SignInOf(config.server.jwt, grant.auth_key_id(), grant.auth_key_name()));
    }
  }
  question.AddNotes(config.server.jwt, query, out);
  AURORA_RETURN_IF_ERROR(Arrange(QueryOf(request), &out));
  return out;
}

// Without a person there are none.
void FindKeysUsed(const Deps& deps, const v1::UsageFilter& filter, const Reply<KeyIds>& done) {
  if (filter.person().empty()) {
    done(KeyIds());
    return;
  }
  v1::GetUsageSummaryRequest recent;
  recent.set_group_by("auth_key");
  recent.mutable_filter()->set_user_path(filter.user_path());
  recent.mutable_filter()->set_person(filter.person());
  recent.mutable_since()->set_seconds(sums::StartOf(sums::TimeUnit::kDay, deps.unix_ms() / 1000) -
                                      kUnusedDays * sums::kDayS);
  deps.usage->Summarize(recent, {.latencies = false}, [done](const absl::StatusOr<UsageKeeper::SharedReport>& report) {
    if (!report.ok()) {
      done(report.status());
      return;
    }
    KeyIds ids;
    for (const auto& [values, sums] : (*report)->groups) {
      ids.insert(values.front());
    }
    done(std::move(ids));
  });
}

absl::Status CompleteAccessFilter(v1::UsageFilter& filter) {
  if (!filter.alias().empty() || !filter.session().empty() || !filter.tag().empty() || filter.errors()) {
    return InvalidArgument("filter: allowed are auth_key_id, person, user_path, provider and model");
  }
  if (filter.ByteSizeLong() == 0) {
    return InvalidArgument("filter: name a key, a person, a user_path, a provider or a model");
  }
  filter.set_user_path(kinds::AskedUserPath(filter.user_path()));
  if (!filter.person().empty()) {
    AURORA_ASSIGN_OR_RETURN(*filter.mutable_person(), PersonCalled("person", filter.person()));
  }
  return absl::OkStatus();
}

}  // namespace

void TrafficCalls::Handle(const Caller& /*c*/, const v1::ListAccessRequest& r,
                          const Reply<v1::ListAccessResponse>& reply) {
  v1::ListAccessRequest request = r;
  if (const absl::Status status = CompleteAccessFilter(*request.mutable_filter()); !status.ok()) {
    reply(status);
    return;
  }

  // A survey of many keys takes seconds, and must not hold up the reports.
  FindKeysUsed(deps_, request.filter(), [this, request, reply](const absl::StatusOr<KeyIds>& used_keys) {
    WithDirectory(deps_, [=, this](const absl::StatusOr<people::SharedDirectory>& directory) {
      OnWorker(trials_, reply, [=, this]() -> absl::StatusOr<v1::ListAccessResponse> {
        AURORA_RETURN_IF_ERROR(used_keys.status());
        AURORA_RETURN_IF_ERROR(directory.status());
        return AnswerAccess(*deps_.config, request, **directory, *used_keys);
      });
    });
  });
}

}  // namespace aurora::admin
