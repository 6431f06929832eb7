// ListChanges and UndoChange. Both first fetch the records of the other hubs, so that they work on any node at once.
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "controlplane/admin/budgets/reconciler.h"
#include "controlplane/admin/handlers/changes/overwrites.h"
#include "controlplane/admin/handlers/changes/repricer.h"
#include "controlplane/admin/handlers/changes/undo.h"
#include "controlplane/admin/handlers/changes/view.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/plans/rehearsal.h"
#include "controlplane/changes/copies/keeper.h"
#include "controlplane/changes/watch/failure_watch.h"
#include "controlplane/policy/rbac/rights.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

constexpr int kListedEntitiesMax = 20;

absl::Status AddChange(changes::History& history, const ChangeView& view, const Overwrites& overwrites,
                       v1::ChangeRecord record, v1::ListChangesResponse* out) {
  AURORA_ASSIGN_OR_RETURN(const v1::ChangeRecord undo, history.UndoOf(record.id()));
  std::string lost = overwrites.Describe(view.caller, record);
  v1::Change& change = *out->add_changes();
  change = view.Show(std::move(record), undo);
  if (!lost.empty()) {
    change.set_overwritten(std::move(lost));
  }
  return absl::OkStatus();
}

absl::Status ReadChanges(store::Reader& reader, ChangeView view, const v1::ListChangesRequest& r,
                         v1::ListChangesResponse* out) {
  changes::History history(reader.db());
  AURORA_ASSIGN_OR_RETURN(const Overwrites overwrites, Overwrites::Read(reader));
  if (!r.id().empty()) {
    AURORA_ASSIGN_OR_RETURN(v1::ChangeRecord record, FindChange(history, view.caller, r.id()));
    return AddChange(history, view, overwrites, std::move(record), out);
  }
  AURORA_ASSIGN_OR_RETURN(const Page page, PageOf(r.page_size(), r.page_token()));
  changes::History::Filter filter{.since_ms = std::clamp<int64_t>(r.since().seconds(), 0, UINT32_MAX) * 1000};
  if (!page.after.empty()) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(page.after, '-');
    if (!absl::SimpleAtoi(parts.first, &filter.before_ms)) {
      return InvalidArgument("page_token: is not a token of this call");
    }
    filter.before_id = parts.second;
  }
  if (r.overwritten()) {
    constexpr int64_t kLostPricesMs = 86'400'000;
    if (!overwrites.has_contested_rows()) {
      filter.since_ms = std::max(filter.since_ms, view.now_ms - kLostPricesMs);
    }
    filter.author = changes::AuthorOf(view.caller.actor, view.caller.token_id);
  }
  view.entities_max = kListedEntitiesMax;
  absl::Status added;
  std::string token;
  AURORA_RETURN_IF_ERROR(history.Scan(filter, [&](v1::ChangeRecord& record) {
    if (!MaySeeAny(view.caller, record) || (r.overwritten() && overwrites.Describe(view.caller, record).empty())) {
      return true;
    }
    if (static_cast<size_t>(out->changes_size()) == page.size) {
      out->set_next_page_token(token);
      return false;
    }
    token = std::to_string(record.at_ms()) + "-" + record.id();
    added = AddChange(history, view, overwrites, std::move(record), out);
    return added.ok();
  }));
  return added;
}

// A command that is typed twice must neither bring the mistake back nor undo an older change.
absl::StatusOr<v1::ChangeRecord> LatestChangeOf(changes::History& history, const Caller& caller,
                                                const std::vector<v1::FailureAlarm>& alarms) {
  AURORA_ASSIGN_OR_RETURN(v1::ChangeRecord latest,
                          history.Newest({.author = changes::AuthorOf(caller.actor, caller.token_id)}));
  if (latest.id().empty()) {
    return NotFound(caller.actor + " has made no recent change; give one of the ids that `aurora-ctl changes` lists");
  }
  if (!latest.undoes().empty()) {
    return FailedPrecondition("your latest change, " + latest.id() + ", is the undo of " + latest.undoes() +
                              "; to undo it or an older one, give its id");
  }
  const auto named = std::ranges::find_if(alarms, &v1::FailureAlarm::undoable);
  if (named != alarms.end() && caller.role != access::kTeam &&
      std::ranges::count(alarms, latest.id(), &v1::FailureAlarm::change_id) == 0) {
    return FailedPrecondition("your latest change is " + latest.id() + ", but the alarm names " + named->change_id() +
                              " by " + named->actor() + "; give the id of the one to undo");
  }
  return latest;
}

absl::StatusOr<v1::ChangeRecord> ChangeToUndo(changes::History& history, const Caller& caller, const std::string& id,
                                              const std::vector<v1::FailureAlarm>& alarms) {
  return id.empty() ? LatestChangeOf(history, caller, alarms) : FindChange(history, caller, id);
}

// Adds the warnings about entities that still refer to one that the undo has deleted.
Reply<v1::UndoChangeResponse> WithDependents(const Deps& deps, const Caller& caller, const v1::ChangeRecord& undo,
                                             Reply<v1::UndoChangeResponse> reply) {
  std::vector<std::string> names;
  for (const v1::ChangedRow& row : undo.rows()) {
    if (row.action() == "deleted") {
      names.insert(names.end(), {"\"" + row.id() + "\"", "\"" + row.id() + "/"});
    }
  }
  if (names.empty() || deps.references == nullptr || caller.role == access::kTeam) {
    return reply;
  }
  return [&deps, names, reply](absl::StatusOr<v1::UndoChangeResponse> response) {
    deps.references->LookAtAll([=](const std::vector<std::string>& warnings) mutable {
      for (const std::string& warning : warnings) {
        const auto is_named = [&warning](const std::string& name) { return warning.find(name) != std::string::npos; };
        if (response.ok() && std::ranges::any_of(names, is_named)) {
          response->add_warnings(warning);
        }
      }
      reply(std::move(response));
    });
  };
}

}  // namespace

void ChangeCalls::Handle(const Caller& c, const v1::ListChangesRequest& r,
                         const Reply<v1::ListChangesResponse>& reply) {
  deps_.changes->Fetch([this, c, r, reply](const ChangeKeeper::Hubs& /*hubs*/) {
    ReplyFromStore(*deps_.store, reply, [this, c, r](store::Reader& reader, v1::ListChangesResponse* out) {
      return ReadChanges(reader, {c, deps_.unix_ms()}, r, out);
    });
  });
}

void ChangeCalls::Handle(const Caller& c, const v1::UndoChangeRequest& r, const Reply<v1::UndoChangeResponse>& reply) {
  if (const absl::Status status = CheckOptions(r.options()); !status.ok()) {
    reply(status);
    return;
  }
  const auto undo = std::make_shared<Undo>(deps_, c, r);
  const auto change = std::make_shared<v1::ChangeRecord>();
  const auto earlier_undo = std::make_shared<v1::ChangeRecord>();
  const auto work = [=, alarms = deps_.failures->alarms()](const store::Transaction& tx) -> absl::Status {
    changes::History history(tx.reader.db());
    AURORA_ASSIGN_OR_RETURN(*change, ChangeToUndo(history, c, r.id(), alarms));
    AURORA_ASSIGN_OR_RETURN(*earlier_undo, history.UndoOf(change->id()));
    return undo->Run(tx, *change, /*why_stays=*/nullptr);
  };
  const auto done = [=, this](const absl::Status& status) {
    if (!status.ok()) {
      reply(status);
      return;
    }
    const ChangeView view{c, deps_.unix_ms()};
    const v1::ChangeRecord& record = undo->recorder().record();
    const std::optional<store::Entry>& last = undo->last();
    v1::UndoChangeResponse response;
    *response.mutable_undone() = view.Show(*change, last.has_value() ? record : *earlier_undo);
    undo->Describe(response);
    for (const v1::ChangedEntity& entity : response.restored_secrets()) {
      response.add_warnings(entity.kind() + " " + entity.name() + " has its earlier secrets again");
    }
    if (!last.has_value()) {
      reply(std::move(response));
      return;
    }
    *response.mutable_change() = view.Show(record, {});
    if (repricer_.Add(c, record, change->at_ms(), view.now_ms)) {
      response.add_warnings("the requests that had this price are repriced in the next seconds");
    }
    deps_.budgets->Hurry();
    ReplyMaybeRevoked(deps_.enforcement, *last, r.options(), undo->revokes(), std::move(response),
                      WithDependents(deps_, c, record, reply));
  };
  deps_.changes->Fetch([this, work, done](const ChangeKeeper::Hubs& /*hubs*/) { deps_.store->Transact(work, done); });
}

void RehearseUndo(const Deps& deps, const Caller& caller, const v1::UndoChangeRequest& request,
                  const Reply<AnyResponse>& reply) {
  v1::UndoChangeRequest confirmed = request;
  confirmed.set_restore_secrets(true);
  const auto undo = std::make_shared<Undo>(deps, caller, std::move(confirmed));
  const auto work = [=, alarms = deps.failures->alarms()](const store::Transaction& tx) -> absl::Status {
    changes::History history(tx.reader.db());
    AURORA_ASSIGN_OR_RETURN(const v1::ChangeRecord change, ChangeToUndo(history, caller, request.id(), alarms));
    return undo->Run(tx, change, /*why_stays=*/nullptr);
  };

  const auto done = [undo, reply](const absl::Status& status) {
    if (!status.ok()) {
      reply(status);
      return;
    }
    auto response = std::make_unique<v1::UndoChangeResponse>();
    response->mutable_undone()->set_id(undo->recorder().record().undoes());
    undo->Describe(*response);
    reply(AnyResponse(std::move(response)));
  };
  deps.changes->Fetch([&deps, work, done](const ChangeKeeper::Hubs& /*hubs*/) { TransactWrites(deps, work, done); });
}

}  // namespace aurora::admin
