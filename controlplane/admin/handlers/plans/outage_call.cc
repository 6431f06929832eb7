#include "controlplane/admin/handlers/plans/outage_call.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/people/names.h"
#include "controlplane/admin/handlers/plans/coverage.h"
#include "controlplane/admin/handlers/plans/node_traffic.h"
#include "controlplane/admin/handlers/plans/outage_scenarios.h"
#include "controlplane/admin/handlers/plans/rule_conditions.h"
#include "controlplane/admin/handlers/plans/unmetered.h"
#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/service/on_worker.h"
#include "controlplane/verdicts/outages.h"
#include "shared/base/utf8.h"
#include "shared/protojson/protojson.h"
#include "shared/uv/core_sharing.h"

namespace aurora::admin {
namespace {

constexpr int64_t kHourSeconds = 3600;
constexpr Duration kOutagesWithin = Duration::Seconds(20);

// The request log cannot show these.
constexpr const char* kAlwaysUnknown =
    "the retries of clients, requests that continue a response stored at a provider, and a provider that hangs "
    "instead of failing, which only a target's timeout ends";

// The worst first.
void SortOutages(google::protobuf::RepeatedPtrField<v1::Outage>& outages) {
  const auto harm = [](const v1::Outage* one) {
    const bool stops_all = one->has_nodes() && one->nodes().serving() == 0;
    return std::tuple(one->failed(), stops_all, std::max(one->extra_cost_usd(), 0.0), one->nodes().takeover_ms(),
                      one->rerouted());
  };
  std::stable_sort(outages.pointer_begin(), outages.pointer_end(),
                   [&harm](const v1::Outage* a, const v1::Outage* b) { return harm(a) > harm(b); });
}

// One rehearsal. Each step starts the next one, so only one thread at a time uses it.
class OutageCall : public std::enable_shared_from_this<OutageCall> {
 public:
  OutageCall(OutageDeps deps, Caller caller, v1::RehearseOutageRequest request, Reply<v1::RehearseOutageResponse> reply)
      : parts_(deps),
        deps_(deps.deps),
        caller_(std::move(caller)),
        request_(std::move(request)),
        reply_(std::move(reply)) {}

  void Start() {
    if (deps_.cluster != nullptr) {
      deps_.cluster->Outages(Then(&OutageCall::OnScenarios));
    } else if (deps_.lone_outages != nullptr) {
      OnScenarios(deps_.lone_outages);
    } else {
      reply_(Unavailable("this node cannot rehearse"));
    }
  }

 private:
  template <class Input>
  std::function<void(const Input&)> Then(void (OutageCall::*step)(const Input&)) {
    return [self = shared_from_this(), step](const Input& input) { (*self.*step)(input); };
  }

  void OnScenarios(const absl::StatusOr<SharedOutageScenarios>& scenarios) {
    if (const absl::Status status = scenarios.ok() ? (*scenarios)->Check(request_) : scenarios.status(); !status.ok()) {
      reply_(status);
      return;
    }
    scenarios_ = *scenarios;
    now_us_ = deps_.unix_ms() * 1000;
    query_.set_until_us(now_us_);

    ReadRequestTotals(deps_, parts_.traffic, caller_, {.since_us = now_us_ - kHourSeconds * 1'000'000},
                      Then(&OutageCall::OnLastHour));
  }

  void OnLastHour(const absl::StatusOr<RequestTotals>& totals) {
    totals_ = totals.value_or(RequestTotals());

    // Whole hours are summed already, so this reads no log.
    const int64_t this_hour_s = now_us_ / 1'000'000 / kHourSeconds * kHourSeconds;
    v1::GetUsageSummaryRequest hours;
    hours.mutable_since()->set_seconds(this_hour_s - 24 * kHourSeconds);
    hours.mutable_until()->set_seconds(this_hour_s);
    hours.set_group_by("hour");
    parts_.traffic.Handle(caller_, hours, Then(&OutageCall::OnHours));
  }

  void OnHours(const absl::StatusOr<v1::GetUsageSummaryResponse>& usage) {
    if (!usage.ok()) {
      out_.add_unknown(absl::StrCat("which hour was the busiest, so this is the last one: ", usage.status().message()));
    }
    for (int i = 0; usage.ok() && i < usage->groups_size(); ++i) {
      const v1::UsageGroup& hour = usage->groups(i);
      if (const auto start = protojson::ParseTime(hour.group()); start.ok() && hour.requests() > totals_.requests) {
        totals_ = {.requests = hour.requests()};
        query_.set_until_us((start->seconds + kHourSeconds) * 1'000'000);
      }
    }

    const auto read = [this](store::Reader& reader) {
      AURORA_RETURN_IF_ERROR(AddRuleConditions(reader, {}, query_));
      return NoteUnmeteredWorkflows(reader, caller_, *out_.mutable_unknown());
    };
    deps_.store->Read(read, Then(&OutageCall::OnPolicy));
  }

  void OnPolicy(const absl::Status& /*status*/) {
    const auto add_windows = [this] {
      v1::ContextWindowsRequest request;
      const std::set<std::string> regions = scenarios_->Regions();
      request.mutable_regions()->Add(regions.begin(), regions.end());
      AddContextWindows(deps_, request, query_);
      return true;
    };
    OnWorker<bool>(parts_.replays, Then(&OutageCall::OnWindows), add_windows);
  }

  void OnWindows(const absl::StatusOr<bool>& done) {
    if (!done.ok()) {
      reply_(done.status());
      return;
    }
    query_.set_for_outage(true);
    CollectTraffic(deps_, parts_.reader, query_, Then(&OutageCall::OnTraffic));
  }

  void OnTraffic(const NodeTraffic& traffic) {
    replay_.mutable_traffic()->Add(traffic.parts.begin(), traffic.parts.end());
    out_.mutable_unknown()->Add(traffic.unknown.begin(), traffic.unknown.end());
    NarrowRequestTotals(parts_.traffic, caller_, totals_, replay_.traffic(), Then(&OutageCall::OnRequestsOfHour));
  }

  void OnRequestsOfHour(const int64_t& requests) {
    requests_of_hour_ = requests;
    WithDirectory(deps_, Then(&OutageCall::OnDirectory));
  }

  void OnDirectory(const absl::StatusOr<people::SharedDirectory>& directory) {
    OnWorker<v1::RehearseOutageResponse>(
        parts_.replays, reply_, [self = shared_from_this(), directory]() -> absl::StatusOr<v1::RehearseOutageResponse> {
          AURORA_RETURN_IF_ERROR(directory.status());
          return self->Replay(**directory);
        });
  }

  void ReadParts(const people::Directory& directory) {
    uv::CoreSharing core;
    for (const std::string& bytes : replay_.traffic()) {
      v1::RecentTraffic part;
      part.ParseFromString(bytes);
      priorities_[part.node().id()] = part.node().priority();
      for (const v1::RecentTraffic::Group& group : part.groups()) {
        core.Offer();
        const auto index = static_cast<int>(group.user_path());
        if (const std::string& path = index >= 0 && index < part.names_size() ? part.names(index) : "";
            !replay_.teams().contains(path) && IsUtf8(path)) {
          (*replay_.mutable_teams())[path] = std::string(directory.TeamOf(path));
        }
      }
    }
  }

  absl::StatusOr<v1::RehearseOutageResponse> Replay(const people::Directory& directory) {
    uv::LetLoopsGoFirst();
    ReadParts(directory);
    AURORA_RETURN_IF_ERROR(scenarios_->Add(request_, priorities_, replay_));
    v1::DataPlaneCall call;
    call.set_replay_outages(replay_.SerializeAsString());
    const absl::StatusOr<std::string> bytes = traffic::CallDataPlane(*deps_.config, call, kOutagesWithin);
    v1::OutageReplayResponse replayed;
    if (!bytes.ok() || !replayed.ParseFromString(*bytes)) {
      return Unavailable(absl::StrCat("the data plane of this node cannot rehearse, so use another node: ",
                                      bytes.ok() ? "its response cannot be read" : bytes.status().message()));
    }
    if (!replayed.invalid().empty()) {
      return NotFound(replayed.invalid());
    }

    out_.mutable_until()->set_seconds(query_.until_us() / 1'000'000);
    out_.mutable_since()->set_seconds(out_.until().seconds() - kHourSeconds);
    out_.set_requests(replayed.requests());
    out_.set_failed_anyway(replayed.failed_anyway());
    out_.set_cost_usd(replayed.cost_usd());
    out_.set_complete(replayed.complete());
    out_.mutable_outages()->Swap(replayed.mutable_outages());
    SortOutages(*out_.mutable_outages());
    verdicts::JudgeOutages(out_);
    out_.mutable_unknown()->MergeFrom(replayed.unknown());
    NoteGaps();
    return std::move(out_);
  }

  void NoteGaps() {
    if (const std::optional<MissingRequests> missing = FindMissingRequests(requests_of_hour_, replay_.traffic())) {
      out_.set_missing_requests(missing->count);
      out_.add_unknown(missing->note);
    }
    const bool was_idle = out_.requests() == 0 && !out_.has_missing_requests();
    out_.add_unknown(was_idle ? "what an outage does to requests, because there were none in the last day"
                              : kAlwaysUnknown);
  }

  const OutageDeps parts_;
  const Deps& deps_;
  const Caller caller_;
  const v1::RehearseOutageRequest request_;
  const Reply<v1::RehearseOutageResponse> reply_;

  SharedOutageScenarios scenarios_;
  std::map<std::string, int32_t> priorities_;  // by node id
  int64_t now_us_ = 0;
  RequestTotals totals_;
  int64_t requests_of_hour_ = 0;  // by the usage reports
  v1::RecentTrafficRequest query_;
  v1::OutageReplayRequest replay_;
  v1::RehearseOutageResponse out_;
};

}  // namespace

void RehearseOutage(OutageDeps deps, const Caller& caller, const v1::RehearseOutageRequest& request,
                    Reply<v1::RehearseOutageResponse> reply) {
  std::make_shared<OutageCall>(deps, caller, request, std::move(reply))->Start();
}

}  // namespace aurora::admin
