// What is left of budgets and limits. The data plane counts them; this adds the names of keys, and leaves out what a
// team may not see.
#include "controlplane/verdicts/limits.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "controlplane/admin/handlers/access/key_lookup.h"
#include "controlplane/admin/handlers/access/team.h"
#include "controlplane/admin/handlers/budgets/forecast.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/listing.h"
#include "controlplane/admin/handlers/people/names.h"
#include "controlplane/admin/handlers/people/roster.h"
#include "controlplane/admin/handlers/traffic/keys_and_limits.h"
#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/service/on_worker.h"
#include "shared/base/calendar_period.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

using Limits = v1::ListLimitsResponse;

// False: the caller may not see it, or it is that of a key which works no more. Nothing is left to use there, so it is
// told to those alone who ask for that key.
bool NameKey(const Caller& caller, store::Reader& reader, bool of_all, v1::LimitState* limit) {
  if (limit->auth_key_id().empty()) {
    return caller.role != access::kTeam || access::Covers(caller.user_path, limit->user_path());
  }
  const absl::StatusOr<store::Entry> entry = reader.Get(schema::kAuthKey, limit->auth_key_id());
  if (!entry.ok() || !entry->resolved.has_value()) {
    return caller.role != access::kTeam && !(of_all && entry.ok());
  }
  const auto key = DecodeStored<v1::AuthKeyResolved>(*entry->resolved);
  if (key.ok()) {
    limit->set_auth_key_name(key->spec().name());
  }
  return team::MayRead(caller, reader, *entry) && !(of_all && key.ok() && key->has_deactivated_at());
}

absl::Status Finish(const Caller& caller, store::Reader& reader, bool of_all, int64_t now_s, Limits* limits) {
  const int before = limits->limits_size();
  auto* const all = limits->mutable_limits();
  all->erase(std::remove_if(all->begin(), all->end(),
                            [&](v1::LimitState& limit) { return !NameKey(caller, reader, of_all, &limit); }),
             all->end());
  limits->set_total(limits->total() - (before - limits->limits_size()));
  for (v1::LimitState& limit : *all) {
    SetUsed(&limit);
    SetForecast(now_s, limit);
    *limit.mutable_verdict() = verdicts::JudgeLimit(limit);
  }
  return absl::OkStatus();
}

// A budget can reject requests long before it is used up, so no field sorts by urgency.
absl::Status ArrangeLimits(ListQuery query, Limits& limits) {
  if (query.sort == "verdict" || query.sort == "-verdict") {
    verdicts::SortByVerdict(limits);
    if (query.sort.starts_with('-')) {
      std::reverse(limits.mutable_limits()->pointer_begin(), limits.mutable_limits()->pointer_end());
    }
    query.sort.clear();
  }
  return Arrange(query, &limits);
}

absl::StatusOr<Limits> AskForLimits(const config::Config& config, const std::string& key, const std::string& person) {
  v1::DataPlaneCall call;
  call.mutable_list_limits()->set_auth_key_id(key);
  call.mutable_list_limits()->set_person(person);
  call.mutable_list_limits()->set_states(true);
  AURORA_ASSIGN_OR_RETURN(const std::string json, traffic::CallDataPlane(config, call));
  if (json.empty()) {
    return NotFound("auth_key: no key is named \"" + key.substr(0, 100) + "\"");
  }
  Limits out;
  AURORA_RETURN_IF_ERROR(protojson::FromJsonText(json, &out).status());
  return out;
}

// No node has a list of the instances of a default, so the usage report says who has one. Without the report, the
// limits are still true.
Reply<Limits> AddingPeople(const SpendingSources& from, const Caller& caller, Reply<Limits> reply) {
  const int64_t now_s = from.deps.unix_ms() / 1000;
  v1::GetUsageSummaryRequest recent;
  recent.set_group_by("user_path");
  recent.mutable_filter()->set_user_path(PathsOf(caller));
  recent.mutable_since()->set_seconds(
      std::min(CalendarPeriodAt("month", now_s).since_s, CalendarPeriodAt("week", now_s).since_s));

  return [=, reply = std::move(reply)](const absl::StatusOr<Limits>& limits) {
    const auto is_default = [](const v1::LimitState& limit) { return limit.user_path().ends_with("/*"); };
    if (!limits.ok() || std::none_of(limits->limits().begin(), limits->limits().end(), is_default)) {
      reply(limits);
      return;
    }
    const auto add = [out = *limits](Spending& spending, Budgets& budgets) mutable -> absl::StatusOr<Limits> {
      AddPeopleToDefaults(spending, budgets, out);
      for (v1::LimitState& limit : *out.mutable_limits()) {
        *limit.mutable_verdict() = verdicts::JudgeLimit(limit);
      }
      return out;
    };
    FromSpending<Limits>(from, caller, recent, add,
                         [=](const absl::StatusOr<Limits>& added) { reply(added.ok() ? added : limits); });
  };
}

}  // namespace

void TrafficCalls::Handle(const Caller& c, const v1::ListLimitsRequest& r, Reply<Limits> reply) {
  if (std::any_of(r.auth_key().begin(), r.auth_key().end(), [](unsigned char k) { return k < ' ' || k == 0x7f; })) {
    reply(InvalidArgument("auth_key: must not contain control characters"));
    return;
  }
  if (const absl::Status valid = kinds::CheckText("person", r.person(), kinds::kDescriptionBytesMax);
      !valid.ok() || (!r.person().empty() && r.auth_key().empty())) {
    reply(valid.ok() ? InvalidArgument("auth_key: is required with person") : valid);
    return;
  }
  if (r.people()) {
    reply = AddingPeople({deps_, *deps_.usage, worker_, /*reuse=*/true, std::nullopt}, c, std::move(reply));
  }
  const bool arranged = !r.search().empty() || !r.sort().empty() || r.page_size() != 0 || !r.page_token().empty();
  Reply<Limits> named = [store = deps_.store, c, of_all = r.auth_key().empty(), arranged, query = QueryOf(r),
                         now_s = deps_.unix_ms() / 1000, reply](absl::StatusOr<Limits> answer) {
    if (!answer.ok()) {
      reply(answer.status());
      return;
    }
    auto limits = std::make_shared<Limits>(*std::move(answer));
    store->Read(
        [=](store::Reader& reader) {
          AURORA_RETURN_IF_ERROR(Finish(c, reader, of_all, now_s, limits.get()));
          return arranged ? ArrangeLimits(query, *limits) : absl::OkStatus();
        },
        [limits, reply](const absl::Status& status) { status.ok() ? reply(std::move(*limits)) : reply(status); });
  };
  FindKeyId(
      *deps_.store, c, r.auth_key(),
      [this, arranged, person = r.person(), named = std::move(named)](const absl::StatusOr<std::string>& key) mutable {
        if (!key.ok()) {
          named(key.status());
          return;
        }
        OnWorker<Limits>(worker_, std::move(named), [&config = *deps_.config, id = *key, person, arranged] {
          return arranged && id.empty() ? AskForAllLimits(config) : AskForLimits(config, id, person);
        });
      });
}

}  // namespace aurora::admin
