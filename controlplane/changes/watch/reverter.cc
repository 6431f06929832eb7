#include "controlplane/changes/watch/reverter.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "controlplane/changes/alarm/message.h"
#include "controlplane/changes/history/history.h"
#include "controlplane/changes/undo/revert.h"
#include "controlplane/changes/undo/summary.h"
#include "shared/base/status.h"
#include "shared/log/log.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

constexpr int64_t kOtherHubsWaitMs = 8000;  // for the first one, which may have restarted and lack the alarm
constexpr int64_t kRevertAgainAfterMs = 10'000;

std::string DeadGuardrailOf(const changes::Alarm& alarm) {
  return alarm.cause.kind() == schema::kGuardrail ? alarm.cause.name() : "";
}

absl::Status RevertSafeRows(const store::Transaction& tx, const changes::Alarm& alarm, Reversion& undo) {
  changes::History history(tx.reader.db());
  AURORA_ASSIGN_OR_RETURN(const v1::ChangeRecord earlier_undo, history.Newest({.undoes = alarm.id}));
  AURORA_ASSIGN_OR_RETURN(const v1::ChangeRecord change, history.Newest({.id_prefix = alarm.id}));
  if (!earlier_undo.id().empty()) {  // also if that was undone: somebody wants the change
    return absl::OkStatus();
  }
  changes::RevertFacts facts{DeadGuardrailOf(alarm), [&tx](std::string_view kind, std::string_view id) {
                               return tx.reader.Get(kind, id).value_or(store::Entry()).resolved;
                             }};
  AURORA_ASSIGN_OR_RETURN(const auto scopes, tx.reader.List(schema::kWorkflowScope, "", store::kListMax));
  for (const store::Entry& scope : scopes) {
    facts.scopes.push_back(scope.id);
  }
  // Without all that explains the failures, a revert could make them worse.
  for (const v1::ChangedRow& row : change.rows()) {
    const bool needed = row.id() == alarm.change->rows(alarm.row).id() ||
                        (row.kind() == schema::kWorkflowScope && !facts.dead_guardrail.empty());
    const std::string_view why = needed ? changes::WhyNotRevert(row, facts) : "";
    if (!why.empty() && changes::SuspicionOf(row, alarm.cause) != changes::Suspicion::kNone) {
      return FailedPrecondition(changes::NameOf(row) + ": " + std::string(why));
    }
  }
  return undo.Run(tx, change,
                  [&facts](const v1::ChangedRow& row) { return std::string(changes::WhyNotRevert(row, facts)); });
}

std::string RevertedMessage(const changes::Alarm& alarm, bool partly) {
  const v1::ChangeRecord& change = *alarm.change;
  const std::string advice =
      changes::WithdrawsAccess(alarm) ? "" : "; to undo them too: aurora-ctl undo " + change.id();
  return "change " + change.id() + " was reverted, because requests failed after " + change.actor() + " " +
         changes::SummaryOf(change, change.rows(alarm.row)) +
         (partly ? ". Its keys, rules and secrets stay" + advice : "");
}

}  // namespace

void Reverter::OnAlarms(const std::vector<changes::Alarm>& alarms) {
  const int64_t now_ms = deps_.unix_ms();
  std::erase_if(cases_,
                [&](const auto& one) { return std::ranges::count(alarms, one.first, &changes::Alarm::id) == 0; });
  for (const changes::Alarm& alarm : alarms) {
    if (!alarm.caused || now_ms > alarm.change->watched_until_ms()) {
      continue;
    }
    if (now_ms >= cases_.try_emplace(alarm.id, Case{now_ms}).first->second.next_ms) {
      history_.Fetch([this, alarm](const ChangeKeeper::Hubs& hubs) {
        worker_.PostOrDrop([this, alarm, hubs] { Attempt(alarm, hubs); });
      });
    }
  }
}

void Reverter::Attempt(const changes::Alarm& alarm, const ChangeKeeper::Hubs& hubs) {
  const int64_t now_ms = deps_.unix_ms();
  const auto found = cases_.find(alarm.id);
  if (found == cases_.end() || (!hubs.first && now_ms < found->second.named_ms + kOtherHubsWaitMs)) {
    return;
  }
  found->second.next_ms = now_ms + kRevertAgainAfterMs;
  const std::string why = WhyNotAttempt(alarm, hubs);
  why.empty() ? Revert(alarm) : Refuse(alarm, why);
}

std::string Reverter::WhyNotAttempt(const changes::Alarm& alarm, const ChangeKeeper::Hubs& hubs) const {
  if (changes::IsByRule(alarm.cause)) {
    return "a guardrail, access rule or limit rejects the requests as it is configured to";
  }
  if (hubs.reached * 2 < hubs.members) {  // the revert has the newest time, and would replace a repair on the others
    return "this node reaches fewer than half of the hubs";
  }
  const std::string guardrail = DeadGuardrailOf(alarm);
  if (guardrail.empty() || alarm.cause.code() == "guardrail_missing") {
    return "";
  }
  v1::DataPlaneCall call;
  call.set_probe_guardrail(guardrail);
  const absl::StatusOr<std::string> problem = deps_.call_data_plane(call);
  if (!problem.ok()) {
    return "the guardrail cannot be probed: " + std::string(Std(problem.status().message()));
  }
  return problem->empty() ? "the guardrail works for a probe, so clients may have provoked its failures" : "";
}

void Reverter::Revert(const changes::Alarm& alarm) {
  const std::shared_ptr<Reversion> undo = new_reversion_();
  const auto report = [this, alarm, undo](const absl::Status& status) {
    if (!status.ok()) {
      Refuse(alarm, std::string(Std(status.message())));
    } else if (const v1::ChangeRecord* const record = undo->Committed()) {
      log::Warn("a change was reverted, because requests failed", {{"change", alarm.id}});
      deps_.store->AppendEvent("warning", "change_reverted", RevertedMessage(alarm, record->partly()));
    }
  };
  deps_.store->Transact(
      [alarm, undo](const store::Transaction& tx) { return RevertSafeRows(tx, alarm, *undo); },
      [this, report](const absl::Status& status) { worker_.PostOrDrop([report, status] { report(status); }); });
}

void Reverter::Refuse(const changes::Alarm& alarm, const std::string& why) {
  const std::string& id = alarm.id;
  if (const auto found = cases_.find(id); found != cases_.end() && !std::exchange(found->second.refused, true)) {
    deps_.store->AppendEvent(
        "critical", "change_not_reverted",
        "change " + id + " is not reverted, although requests fail: " + why + ". " + changes::AdviceFor(alarm));
  }
}

}  // namespace aurora::admin
