#include "controlplane/admin/handlers/retirements/watch.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/listing.h"
#include "controlplane/admin/handlers/people/names.h"
#include "controlplane/admin/handlers/policy/reference_finder.h"
#include "controlplane/admin/handlers/retirements/uses.h"
#include "controlplane/admin/sums/grouping.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage_copies/keeper.h"
#include "controlplane/policy/kinds/field.h"
#include "shared/base/model_pattern.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {

// The recent requests for each "provider/model".
struct RetirementWatch::Calls {
  struct OfModel {
    int64_t requests = 0;
    std::set<std::string> aliases;         // by which it was tried
    std::vector<v1::ModelCaller> callers;  // the latest first; only of a model that retires
  };

  std::map<std::string, OfModel> models;
  std::vector<v1::NodePart> nodes;
};

namespace {

using RetiringList = v1::ListRetiringModelsResponse;

constexpr int64_t kCalledWithinDays = 30;
constexpr int32_t kFirstWarningDays = 30;
constexpr int32_t kSecondWarningDays = 7;
// A model that only clients name causes no warning once they have stopped calling it for so long.
constexpr int64_t kStillCalledDays = 7;
constexpr size_t kModelCallersMax = 1000;
// In the store's table meta: a line for each model, date and stage that was reported.
constexpr std::string_view kMetaReportedRetirements = "reported_retirements";

v1::GetUsageSummaryRequest RecentUsageBy(const char* group_by, int64_t now_ms) {
  v1::GetUsageSummaryRequest request;
  request.set_group_by(group_by);
  request.mutable_since()->set_seconds(sums::StartOf(sums::TimeUnit::kDay, now_ms / 1000) -
                                       kCalledWithinDays * sums::kDayS);
  return request;
}

RetiringQuery QueryFor(int32_t days, bool all, const RetirementWatch::Calls* calls) {
  RetiringQuery query{.days = days, .all = all};
  if (calls != nullptr) {
    for (const auto& [id, called] : calls->models) {
      query.called.push_back(id);
      query.requested_aliases.insert(called.aliases.begin(), called.aliases.end());
    }
  }
  return query;
}

// The report is grouped by provider, model, auth_key and user_path.
void AddModelCallers(const traffic::Report& report, const people::Directory& directory, const RetiringList& list,
                     RetirementWatch::Calls& calls) {
  std::set<std::string_view> wanted;
  for (const v1::RetiringModel& model : list.models()) {
    wanted.insert(model.id());
  }
  for (const auto& [values, sums] : report.groups) {
    const std::string id = values[0] + "/" + values[1];
    if (sums[sums::kRequests] == 0 || !wanted.contains(id)) {
      continue;
    }
    const auto key = directory.keys().find(values[2]);
    const std::string person = directory.PersonAt(values[3]);
    v1::ModelCaller& caller = calls.models[id].callers.emplace_back();
    caller.set_auth_key_id(values[2]);
    caller.set_auth_key_name(std::string(directory.KeyName(values[2])));
    caller.set_team(std::string(directory.TeamOf(values[3])));
    caller.set_owner(person.empty() && key != directory.keys().end() ? key->second.contact : person);
    caller.set_requests(sums[sums::kRequests]);
    caller.mutable_last_used_at()->set_seconds(sums.last_start_s);
  }
  for (auto& [id, called] : calls.models) {
    std::ranges::stable_sort(called.callers, std::greater(),
                             [](const v1::ModelCaller& caller) { return caller.last_used_at().seconds(); });
  }
}

void AddCallsTo(const RetirementWatch::Calls& calls, RetiringList& list) {
  const RetirementWatch::Calls::OfModel none;
  for (v1::RetiringModel& model : *list.mutable_models()) {
    const auto found = calls.models.find(model.id());
    const RetirementWatch::Calls::OfModel& called = found == calls.models.end() ? none : found->second;
    model.set_requests(called.requests);
    model.set_total_callers(static_cast<int32_t>(called.callers.size()));
    const auto shown = std::span(called.callers).first(std::min(called.callers.size(), kModelCallersMax));
    model.mutable_callers()->Add(shown.begin(), shown.end());

    for (v1::ModelUse& use : *model.mutable_uses()) {
      const auto is_this_alias = [&use](const std::string& alias) { return ModelMatches(use.name(), "", alias); };
      use.set_unused(use.kind() == schema::kAlias && std::ranges::none_of(called.aliases, is_this_alias));
    }
  }
  list.mutable_nodes()->Assign(calls.nodes.begin(), calls.nodes.end());
}

bool DeservesWarning(const v1::RetiringModel& model, int64_t now_s) {
  const bool is_still_called =
      !model.callers().empty() && model.callers(0).last_used_at().seconds() > now_s - kStillCalledDays * sums::kDayS;
  return model.days_left() <= kFirstWarningDays && (!model.uses().empty() || is_still_called);
}

std::string DescribeUse(const v1::ModelUse& use) {
  const std::string holder = (use.kind() == schema::kAlias ? "the alias " : "the guardrail ") + use.name();
  return absl::StrCat(use.unused() ? "an unused " : "a ", use.role(), " of ", holder);
}

std::string DescribeLastCaller(const v1::RetiringModel& model) {
  const v1::ModelCaller& caller = model.callers(0);
  const std::string& key = caller.auth_key_name().empty() ? caller.auth_key_id() : caller.auth_key_name();
  return absl::StrCat("Its last caller", model.total_callers() > 1 ? absl::StrCat(" of ", model.total_callers()) : "",
                      " was the key ", kinds::Quote(key), caller.owner().empty() ? "" : " of ", caller.owner(),
                      caller.team().empty() ? "" : " in ", caller.team(), " at ",
                      sums::TimeLabel(sums::TimeUnit::kMinute, caller.last_used_at().seconds()), ". ");
}

std::string RetirementWarning(const v1::RetiringModel& model) {
  constexpr size_t kUsesNamed = 5;
  std::vector<std::string> uses;
  for (const v1::ModelUse& use : model.uses()) {
    uses.insert(use.unused() ? uses.begin() : uses.end(), DescribeUse(use));  // No other report shows an unused one.
  }
  if (uses.size() > kUsesNamed) {
    uses[kUsesNamed] = absl::StrCat("in ", uses.size() - kUsesNamed, " more places");
    uses.resize(kUsesNamed + 1);
  }
  return absl::StrCat("model ", DescribeRetirement(model), ". ",
                      uses.empty() ? "" : absl::StrCat("It is ", absl::StrJoin(uses, ", and "), ". "),
                      model.callers().empty() ? "" : DescribeLastCaller(model), "See aurora-ctl models retiring");
}

std::string LineOfStage(const v1::RetiringModel& model) {
  const int32_t stage = model.days_left() <= kSecondWarningDays ? kSecondWarningDays : kFirstWarningDays;
  return absl::StrCat("\n", model.id(), " ", model.retires_at().seconds(), " ", stage, "\n");
}

}  // namespace

void RetirementWatch::Tick(int64_t now_ms) {
  const bool is_due = look_.TakeTurn(now_ms);
  if (!is_due && !(is_status_read_ && look_for_status_.TakeTurn(now_ms))) {
    return;
  }
  is_status_read_ = false;
  List(kFirstWarningDays, /*all=*/false, [this](const absl::StatusOr<RetiringList>& list) {
    if (list.ok()) {
      ReportNew(*list);
    }
  });
}

void RetirementWatch::List(int32_t days, bool all, const Reply<RetiringList>& reply) {
  const auto with_usage = [=, this](const absl::StatusOr<UsageKeeper::SharedReport>& report) {
    if (!report.ok()) {
      reply(report.status());
      return;
    }
    const auto calls = std::make_shared<Calls>();
    calls->nodes = (*report)->nodes;
    for (const auto& [values, sums] : (*report)->groups) {
      if (sums[sums::kAttempts] > 0) {
        Calls::OfModel& called = calls->models[values[0] + "/" + values[1]];
        called.requests += sums[sums::kRequests];
        called.aliases.insert(values[2]);
      }
    }
    deps_.references->ListRetiring(QueryFor(days, all, calls.get()),
                                   [=, this](const absl::StatusOr<RetiringList>& list) {
                                     list.ok() ? FindCallers(calls, *list, reply) : reply(list);
                                   });
  };
  deps_.usage->Summarize(RecentUsageBy("provider,model,alias", deps_.unix_ms()), {.latencies = false}, with_usage);
}

// A report by key is far larger, so it is read only if a model that retires has had requests.
void RetirementWatch::FindCallers(const std::shared_ptr<Calls>& calls, const RetiringList& list,
                                  const Reply<RetiringList>& reply) {
  const auto finish = [=, this, out = list]() mutable {
    AddCallsTo(*calls, out);
    {
      const std::lock_guard lock(mutex_);
      calls_ = calls;
    }
    reply(std::move(out));
  };
  const auto was_called = [&calls](const v1::RetiringModel& model) { return calls->models.contains(model.id()); };
  if (std::ranges::none_of(list.models(), was_called)) {
    auto{finish}();
    return;
  }

  WithDirectory(deps_, [=, this](const absl::StatusOr<people::SharedDirectory>& directory) {
    deps_.usage->Summarize(RecentUsageBy("provider,model,auth_key,user_path", deps_.unix_ms()), {.latencies = false},
                           [=](const absl::StatusOr<UsageKeeper::SharedReport>& report) {
                             if (!report.ok() || !directory.ok()) {
                               reply(report.ok() ? directory.status() : report.status());
                               return;
                             }
                             AddModelCallers(**report, **directory, list, *calls);
                             auto{finish}();
                           });
  });
}

void RetirementWatch::Warnings(const std::function<void(std::vector<std::string>)>& done) {
  is_status_read_ = true;
  std::shared_ptr<const Calls> calls;
  {
    const std::lock_guard lock(mutex_);
    calls = calls_;
  }

  const auto describe = [calls, done, now_s = deps_.unix_ms() / 1000](absl::StatusOr<RetiringList> found) {
    RetiringList list = std::move(found).value_or(RetiringList());
    if (calls != nullptr) {
      AddCallsTo(*calls, list);
    }
    std::vector<std::string> warnings;
    for (const v1::RetiringModel& model : list.models()) {
      if (DeservesWarning(model, now_s) && warnings.size() < ReferenceFinder::kWarningsMax) {
        warnings.push_back(RetirementWarning(model));
      }
    }
    done(std::move(warnings));
  };
  deps_.references->ListRetiring(QueryFor(kFirstWarningDays, /*all=*/false, calls.get()), describe);
}

void RetirementWatch::ReportNew(const RetiringList& list) {
  if (list.models().empty()) {
    return;
  }

  const auto read = [](store::Reader& reader, std::string* reported) {
    *reported = reader.Meta(kMetaReportedRetirements).value_or("");
    return absl::OkStatus();
  };
  const auto report = [this, list](const absl::StatusOr<std::string>& reported) {
    std::string lines;
    for (const v1::RetiringModel& model : list.models()) {
      if (!reported.ok() || !DeservesWarning(model, deps_.unix_ms() / 1000)) {
        continue;
      }
      lines += LineOfStage(model);
      if (!reported->contains(LineOfStage(model))) {
        deps_.store->AppendEvent("warning", "model_retiring", RetirementWarning(model));
      }
    }
    if (reported.ok() && lines != *reported) {
      deps_.store->SetMeta(std::string(kMetaReportedRetirements), std::move(lines));
    }
  };
  ReplyFromStore<std::string>(*deps_.store, report, read);
}

void TrafficCalls::Handle(const Caller& /*c*/, const v1::ListRetiringModelsRequest& r,
                          const Reply<v1::ListRetiringModelsResponse>& reply) {
  constexpr int64_t kDaysMax = 3650;
  if (const absl::Status status = kinds::CheckRange("days", r.days(), 0, kDaysMax); !status.ok()) {
    reply(status);
    return;
  }
  if (deps_.retirements == nullptr) {
    reply(Unavailable("this node cannot read its policy beside the store"));
    return;
  }

  deps_.retirements->List(r.days() == 0 ? kRetirementListedDays : r.days(), r.all(),
                          [query = QueryOf(r), reply](absl::StatusOr<RetiringList> list) {
                            const absl::Status arranged = list.ok() ? Arrange(query, &*list) : list.status();
                            arranged.ok() ? reply(std::move(list)) : reply(arranged);
                          });
}

}  // namespace aurora::admin
