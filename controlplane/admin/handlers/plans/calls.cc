#include "controlplane/admin/handlers/plans/calls.h"

#include <algorithm>
#include <memory>
#include <mutex>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/handlers/access/method_table.h"
#include "controlplane/admin/handlers/backup/exact.h"
#include "controlplane/admin/handlers/budgets/periods.h"
#include "controlplane/admin/handlers/changes/undo.h"
#include "controlplane/admin/handlers/edits/moves.h"
#include "controlplane/admin/handlers/entities_impl.h"
#include "controlplane/admin/handlers/plans/coverage.h"
#include "controlplane/admin/handlers/plans/entities.h"
#include "controlplane/admin/handlers/plans/node_traffic.h"
#include "controlplane/admin/handlers/plans/outage_call.h"
#include "controlplane/admin/handlers/plans/rule_conditions.h"
#include "controlplane/admin/handlers/plans/spending.h"
#include "controlplane/admin/handlers/plans/unmetered.h"
#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/service/on_worker.h"
#include "shared/policyfile/planned_write.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

constexpr int kFirstKeysMax = 2000;
constexpr int kSpendingQueriesMax = 16;
constexpr int64_t kKeyInUseSeconds = int64_t{7} * 24 * 3600;
constexpr int64_t kReplayedUs = int64_t{3600} * 1'000'000;
constexpr Duration kEvaluationWithin = Duration::Seconds(15);

void Propose(const RehearsedRow& row, v1::ReplayRequest::Row& out) {
  out.set_kind(row.kind);
  out.set_id(row.id);
  if (row.after.value.has_value()) {
    out.set_value(*row.after.value);
  }
}

bool IsHarmful(const v1::PlanChangeResponse& plan) {
  // Guardrails and prices apply by themselves. Any other new entity breaks nothing unless requests reach it, or it
  // takes the place of another.
  const auto replaces_something = [&plan](const v1::PlanProblem& problem) {
    return problem.kind() == schema::kGuardrail || problem.kind() == schema::kPricing ||
           problem.message().starts_with(kOldNameInUse) ||
           std::none_of(plan.entities().begin(), plan.entities().end(), [&problem](const v1::PlannedEntity& one) {
             return one.name() == problem.name() && one.kind() == problem.kind() && one.result() == "created";
           });
  };
  const auto exists = [](const v1::PlannedEntity& entity) { return entity.result() != "created"; };
  const bool may_harm_unread = plan.has_missing_requests() && std::ranges::any_of(plan.entities(), exists);
  const v1::PlanTraffic& traffic = plan.traffic();
  return traffic.newly_rejected() + traffic.withheld() + traffic.loses_guardrail() + traffic.loses_budget() > 0 ||
         may_harm_unread || plan.restores_secrets() || std::ranges::any_of(plan.problems(), replaces_something);
}

}  // namespace

// One plan. Its inputs are collected in parallel, and the last one to arrive starts the replay.
class PlanCalls::Planning : public std::enable_shared_from_this<Planning> {
 public:
  Planning(PlanCalls& calls, Caller caller, v1::PlanChangeRequest request, Reply<v1::PlanChangeResponse> reply)
      : calls_(calls),
        deps_(calls.deps_),
        caller_(std::move(caller)),
        request_(std::move(request)),
        reply_(std::move(reply)),
        rehearsal_(deps_),
        writers_{AccessCalls(rehearsal_.deps()), PolicyCalls(rehearsal_.deps())} {}

  absl::Status Start() {
    AnyMessage* const write = policyfile::PlannedWrite(request_);
    if (write == nullptr) {
      return InvalidArgument("write: is required, and must be one that this version can plan");
    }
    const AdminMethod& method = MethodOf(*write);
    if (!caller_.role.empty()) {
      AURORA_RETURN_IF_ERROR(access::Check(caller_.role, method.name, method.is_dry_run(*write)));
    }
    if (caller_.role == access::kTeam) {
      AURORA_RETURN_IF_ERROR(method.bound_to_team(caller_, write));
    }
    if (request_.has_put_entity()) {
      request_.mutable_put_entity()->clear_dry_run();  // It would end before the write.
    } else if (request_.has_apply()) {
      request_.mutable_apply()->set_dry_run(true);  // Its response then names workflows by their scope.
    }
    // A stored secret stands in for an unread one, and a probe would send it to whichever host the document names.
    const bool may_write = caller_.role.empty() || access::Check(caller_.role, method.name, false).ok();
    replay_.set_probe(may_write && !request_.apply().unread_secrets());

    const auto rehearsed = [self = shared_from_this()](absl::StatusOr<AnyResponse> response) {
      response.ok() ? self->OnRehearsed(*std::move(response)) : self->reply_(response.status());
    };
    if (request_.has_undo_change()) {
      RehearseUndo(rehearsal_.deps(), caller_, request_.undo_change(), rehearsed);
    } else if (request_.has_restore_backup()) {
      RehearseRestore(rehearsal_.deps(), caller_, request_.restore_backup(), rehearsed);
    } else {
      method.rehearse(writers_, caller_, *write, rehearsed);
    }
    return absl::OkStatus();
  }

 private:
  // Returns the callback for one more input. `take` runs under the lock.
  template <class Take>
  auto Await(Take take) {
    const std::lock_guard lock(mutex_);
    ++awaited_;
    return [self = shared_from_this(), take = std::move(take)](const auto&... input) -> void {
      std::unique_lock held(self->mutex_);
      take(input...);
      if (--self->awaited_ == 0) {
        held.unlock();
        OnWorker<v1::PlanChangeResponse>(self->calls_.replays_, self->reply_, [self] { return self->Evaluate(); });
      }
    };
  }

  void OnRehearsed(AnyResponse response) {
    written_ = std::move(response);
    const auto all_requested = Await([] {});
    if (request_.entities_only()) {
      all_requested();
      return;
    }

    // Without these the plan is only less exact.
    const auto read = [this](store::Reader& reader) {
      default_zone_ = ReadDefaultZone(reader);
      stored_models_ = ReadStoredModels(reader);
      return AddRuleConditions(reader, rehearsal_.rows(), traffic_query_);
    };
    deps_.store->Read(read, [this, all_requested](const absl::Status&) {
      CollectTotals();
      CollectSpending();
      CollectLastUse();
      CollectUnmetered();
      all_requested();
    });
  }

  // The logs are read afterwards, as FindMissingRequests requires.
  void CollectTotals() {
    traffic_query_.set_until_us(deps_.unix_ms() * 1000);
    traffic_query_.set_user_paths(caller_.role == access::kTeam ? caller_.user_path : "");

    const auto add_totals = Await([this](const absl::StatusOr<RequestTotals>& totals) {
      if (!totals.ok()) {
        plan_.add_unknown(absl::StrCat("whether the logs have all requests: ", totals.status().message()));
      }
    });
    ReadRequestTotals(deps_, calls_.traffic_, caller_,
                      {.since_us = traffic_query_.until_us() - kReplayedUs, .user_paths = traffic_query_.user_paths()},
                      [this, add_totals](const absl::StatusOr<RequestTotals>& totals) {
                        CollectTrafficBySize(totals.value_or(RequestTotals()));
                        add_totals(totals);
                      });
  }

  void CollectTrafficBySize(const RequestTotals& totals) {
    v1::RecentTrafficRequest& query = traffic_query_;
    v1::ContextWindowsRequest windows;
    for (const RehearsedRow& row : rehearsal_.rows()) {
      if (row.kind == schema::kAuthKey && query.first_key_ids_size() < kFirstKeysMax) {
        query.add_first_key_ids(row.id);
      } else if (row.kind != schema::kAuthKey) {
        Propose(row, *windows.add_rows());
      }
    }

    const auto take = Await([this](const NodeTraffic& traffic, int64_t in_totals) {
      replay_.mutable_traffic()->Add(traffic.parts.begin(), traffic.parts.end());
      plan_.mutable_unknown()->Add(traffic.unknown.begin(), traffic.unknown.end());
      requests_in_totals_ = in_totals;
    });
    const auto add_traffic = [this, totals, take](const NodeTraffic& traffic) {
      NarrowRequestTotals(calls_.traffic_, caller_, totals, {traffic.parts.begin(), traffic.parts.end()},
                          [take, traffic](int64_t in_totals) { take(traffic, in_totals); });
    };
    OnWorker<bool>(
        calls_.replays_,
        [this, add_traffic](const absl::StatusOr<bool>&) {
          CollectTraffic(deps_, calls_.reader_, traffic_query_, add_traffic);
        },
        [this, windows = std::move(windows)] {
          AddContextWindows(deps_, windows, traffic_query_);
          return true;
        });
  }

  void CollectSpending() {
    int queries = 0;
    for (const RehearsedRow& row : rehearsal_.rows()) {
      const std::optional<v1::ModelBudgetSpec> budget = BudgetIn(row);
      if (!budget.has_value()) {
        continue;
      }
      const auto take = Await([this, &row, spec = *budget](const absl::StatusOr<v1::GetUsageSummaryResponse>& usage) {
        usage.ok() ? AddSpending(spec, stored_models_, *usage, replay_)
                   : plan_.add_unknown(
                         absl::StrCat(row.kind, " ", row.id, ": its earlier spending: ", usage.status().message()));
      });
      if (++queries > kSpendingQueriesMax) {
        take(ResourceExhausted("it is not looked up for this budget and those after it"));
        return;
      }
      calls_.traffic_.Handle(caller_, SpendingQuery(*budget, default_zone_, deps_.unix_ms() / 1000), take);
    }
  }

  // These writes are permanent, so a key counts as in use for longer than the replayed hour.
  void CollectLastUse() {
    if ((!request_.has_delete_auth_key() && !request_.has_rotate_auth_key()) || rehearsal_.rows().empty()) {
      return;
    }
    v1::ListKeyUsageRequest query;
    query.mutable_filter()->set_auth_key_id(rehearsal_.rows().front().id);
    query.set_state("active");
    calls_.traffic_.Handle(caller_, query, Await(std::bind_front(&Planning::AddLastUse, this)));
  }

  void AddLastUse(const absl::StatusOr<v1::ListKeyUsageResponse>& usage) {
    if (!usage.ok()) {
      plan_.add_unknown(absl::StrCat("the last use of the key: ", usage.status().message()));
      return;
    }
    for (const v1::KeyUsage& key : usage->keys()) {
      if (const int64_t used_s = key.last_used_at().seconds(); used_s > deps_.unix_ms() / 1000 - kKeyInUseSeconds) {
        AddPlanProblem(schema::kAuthKey, key.name(),
                       "it was last used at " + protojson::FormatTime(used_s, 0) + ", and this cannot be undone",
                       plan_);
      }
    }
  }

  void CollectUnmetered() {
    const auto notes = std::make_shared<google::protobuf::RepeatedPtrField<std::string>>();
    deps_.store->Read(
        [this, notes](store::Reader& reader) { return NoteUnmeteredWorkflows(reader, caller_, *notes); },
        Await([this, notes](const absl::Status&) { plan_.mutable_unknown()->Add(notes->begin(), notes->end()); }));
  }

  absl::Status Replay() {
    if (replay_.traffic().empty()) {
      return Unavailable("no node has sent its requests");
    }
    for (const RehearsedRow& row : rehearsal_.rows()) {
      Propose(row, *replay_.add_rows());
    }
    v1::DataPlaneCall call;
    call.set_replay(replay_.SerializeAsString());
    AURORA_ASSIGN_OR_RETURN(const std::string bytes, traffic::CallDataPlane(*deps_.config, call, kEvaluationWithin));
    v1::ReplayResponse replayed;
    if (!replayed.ParseFromString(bytes)) {
      return Internal("the response of the data plane cannot be read");
    }
    *plan_.mutable_traffic() = replayed.traffic();
    plan_.mutable_problems()->MergeFrom(replayed.problems());
    plan_.mutable_unknown()->MergeFrom(replayed.unknown());
    if (const std::optional<MissingRequests> missing = FindMissingRequests(requests_in_totals_, replay_.traffic())) {
      plan_.set_missing_requests(missing->count);
      plan_.add_unknown(missing->note);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<v1::PlanChangeResponse> Evaluate() {
    DescribeEntities(rehearsal_.rows(), *written_, plan_);
    if (const absl::Status status = request_.entities_only() ? absl::OkStatus() : Replay(); !status.ok()) {
      plan_.add_unknown(absl::StrCat("nothing was probed or replayed: ", status.message()));
    }
    plan_.set_harmful(IsHarmful(plan_));
    return std::move(plan_);
  }

  PlanCalls& calls_;
  const Deps& deps_;
  const Caller caller_;
  v1::PlanChangeRequest request_;
  const Reply<v1::PlanChangeResponse> reply_;
  Rehearsal rehearsal_;
  PolicyWriters writers_;
  AnyResponse written_;  // the response of the rehearsed write

  std::mutex mutex_;  // guards the rest while inputs are awaited
  int awaited_ = 0;
  tz::Zone default_zone_ = tz::kUtc;
  std::vector<provider::StoredModel> stored_models_;
  int64_t requests_in_totals_ = 0;
  v1::RecentTrafficRequest traffic_query_;
  v1::ReplayRequest replay_;
  v1::PlanChangeResponse plan_;
};

void PlanCalls::Handle(const Caller& c, const v1::PlanChangeRequest& r, Reply<v1::PlanChangeResponse> reply) {
  if (const absl::Status status = std::make_shared<Planning>(*this, c, r, reply)->Start(); !status.ok()) {
    reply(status);
  }
}

void PlanCalls::Handle(const Caller& c, const v1::RehearseOutageRequest& r, Reply<v1::RehearseOutageResponse> reply) {
  RehearseOutage({deps_, traffic_, reader_, replays_}, c, r, std::move(reply));
}

void PlanCalls::ReadOwnTraffic(const v1::RecentTrafficRequest& query, Reply<v1::RecentTraffic> reply) {
  admin::ReadOwnTraffic(deps_, reader_, query, std::move(reply));
}

}  // namespace aurora::admin
