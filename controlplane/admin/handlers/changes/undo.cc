#include "controlplane/admin/handlers/changes/undo.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/access/revoking.h"
#include "controlplane/admin/handlers/changes/view.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/policy/older_nodes.h"
#include "controlplane/admin/handlers/policy/unreadable_secrets.h"
#include "controlplane/changes/undo/restore.h"
#include "controlplane/changes/undo/summary.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// Other nodes receive the rows in this order, so an entity returns before, and goes after, those that refer to it.
int UndoOrder(const v1::ChangedRow* row) {
  constexpr int kLast = 1000;
  const int order =
      schema::InfoOfKind(changes::ShownKind(*row)).export_order + (row->kind() == schema::kWorkflowScope ? 1 : 0);
  return row->kind() == schema::kApplySet ? kLast : row->before_digest() == 0 ? kLast - order : order;
}

std::string FirstSentences(const std::vector<std::string>& sentences) {
  constexpr std::ptrdiff_t kShown = 5;
  const std::ptrdiff_t more = std::max<std::ptrdiff_t>(std::ssize(sentences) - kShown, 0);
  return absl::StrJoin(sentences.begin(), sentences.end() - more, "; ") +
         (more > 0 ? "; and " + std::to_string(more) + " more" : "");
}

// Whether the undo brings back a secret that a later change has replaced.
bool RestoresOlderSecret(const v1::ChangedRow& row, store::Entry now) {
  const std::vector<StoredSecret> present = StoredSecretsOf(now);
  now.resolved = row.before();
  return std::ranges::any_of(StoredSecretsOf(now), [&present](const StoredSecret& secret) {
    return std::ranges::count(present, secret.sealed, &StoredSecret::sealed) == 0;
  });
}

// What an administrator might not expect of a restored key; "": nothing.
std::string_view KeyCaveat(const v1::ChangedRow& row, const store::Entry& key) {
  if (key.row.facts.ended_at.has_value()) {
    return "is revoked or deleted, and never works again";
  }
  if ((row.has_disable() || row.action() == "disabled") && key.row.facts.Disabled()) {
    return "was also disabled by another change, and stays disabled";
  }
  if (row.replaces_secret()) {
    return "keeps its present secret; a replaced one never works again";
  }
  return row.action() == "created" ? "is disabled and not deleted, because a delete is final" : "";
}

}  // namespace

Undo::Undo(const Deps& deps, Caller caller, v1::UndoChangeRequest request)
    : deps_(deps),
      caller_(std::move(caller)),
      request_(std::move(request)),
      recorder_(std::make_shared<ChangeRecorder>(deps, caller_, request_.options())) {
  caller_.journal = recorder_;
}

std::shared_ptr<Reversion> Undo::Automatic(const Deps& deps) {
  auto undo = std::make_shared<Undo>(deps, Caller{"revert-on-errors"}, v1::UndoChangeRequest());
  undo->recorder().record().set_automatic(true);
  return undo;
}

absl::Status Undo::Run(const store::Transaction& tx, const v1::ChangeRecord& change, const WhyStays& why_stays) {
  recorder_->record().set_undoes(change.id());
  std::vector<const v1::ChangedRow*> rows;
  bool hidden = change.omitted_rows() > 0;
  bool left_out = false;
  for (const v1::ChangedRow& row : change.rows()) {
    const bool bookkeeping = changes::IsBookkeeping(row);
    if (!MaySee(caller_, row)) {
      hidden = hidden || !bookkeeping;
    } else if (const std::string why = why_stays && !bookkeeping ? why_stays(row) : ""; !why.empty()) {
      warnings_.push_back(changes::NameOf(row) + " stays: " + why);
      left_out = true;
    } else if (!bookkeeping || row.kind() == schema::kApplySet) {  // a version of a workflow stays, inactive
      rows.push_back(&row);
    }
  }
  if (hidden) {
    blocked_.emplace_back("it has entities that this caller does not administer, or too many to record");
  }
  std::ranges::stable_sort(rows, {}, UndoOrder);
  for (const v1::ChangedRow* const row : rows) {
    // An owner keeps the rows that stay.
    if (row->kind() != schema::kApplySet || (blocked_.empty() && !left_out && last_.has_value())) {
      AURORA_RETURN_IF_ERROR(Restore(tx, *row));
    }
  }
  if (!blocked_.empty() && !(request_.partial() && last_.has_value())) {
    return FailedPrecondition("change " + change.id() + " cannot be undone: " + FirstSentences(blocked_) +
                              (edited_ ? ". Undo the later changes first, or overwrite them with --force" : "") +
                              (last_.has_value() ? ". --partial undoes the rest" : ""));
  }
  recorder_->record().set_partly(left_out || !blocked_.empty());
  warnings_.insert(warnings_.end(), blocked_.begin(), blocked_.end());
  return absl::OkStatus();
}

absl::Status Undo::Restore(const store::Transaction& tx, const v1::ChangedRow& row) {
  const bool is_key = row.kind() == schema::kAuthKey;
  std::string why;
  store::Entry before;
  store::Edit edit = [&](const store::EditContext& context) -> absl::StatusOr<std::optional<replication::Write>> {
    before = context.current;
    why = WhyBlocked(row, context);
    const changes::RowState now{context.current.row, context.current.resolved};
    const changes::Obstacle obstacle = changes::ObstacleToUndo(row, now);
    edited_ = edited_ || (obstacle == changes::Obstacle::kEdited && !why.empty());
    if (obstacle == changes::Obstacle::kEdited && why.empty() && RestoresOlderSecret(row, context.current)) {
      warnings_.push_back(changes::NameOf(row) + " has its earlier secrets again");
    }
    return why.empty() && obstacle != changes::Obstacle::kRevoked ? changes::UndoWrite(row, now, context.dot)
                                                                  : std::nullopt;
  };
  if (is_key) {
    edit = team::ProtectJwtNames(caller_, deps_.config->server.jwt, std::move(edit));
  }
  store::Attribution audit = AuditOf(caller_, "undo");
  audit.detail = "undoes " + recorder_->record().undoes();
  AURORA_ASSIGN_OR_RETURN(
      const store::WriteResult result,
      tx.write(team::BoundWrite(caller_,
                                {row.kind(), row.id(), RequireUpgradedNodes(deps_.cluster, std::move(edit)), audit})));
  revokes_ = revokes_ || (result.changed && Revokes(before, result.entry, deps_.unix_ms()));
  // Urgent rows overtake the others.
  if (result.changed && (!result.entry.row.Urgent() || !last_.has_value() || last_->row.Urgent())) {
    last_ = result.entry;
  }
  if (!why.empty() && !changes::IsBookkeeping(row)) {
    blocked_.push_back(changes::NameOf(row) + ": " + why);
  } else if (const std::string_view caveat = is_key ? KeyCaveat(row, result.entry) : ""; !caveat.empty()) {
    warnings_.push_back(changes::NameOf(row) + " " + std::string(caveat));
  }
  return absl::OkStatus();
}

std::string Undo::WhyBlocked(const v1::ChangedRow& row, const store::EditContext& context) const {
  switch (changes::ObstacleToUndo(row, {context.current.row, context.current.resolved})) {
    case changes::Obstacle::kPermanent:
      return row.permanent();
    case changes::Obstacle::kNotArrived:
      return "the change has not reached this node yet";
    case changes::Obstacle::kEdited:
      if (!request_.force() || changes::IsBookkeeping(row)) {
        return RestoresOlderSecret(row, context.current) ? "it was edited since, and its earlier secrets would return"
                                                         : "it was edited since";
      }
      break;
    case changes::Obstacle::kNone:
    case changes::Obstacle::kRevoked:
      break;
  }
  const crypto::SealKeys keys(deps_.config->storage.encryption_key, deps_.config->storage.encryption_key_previous);
  const kinds::Kind* const kind = kinds::Find(kinds::All(), row.kind());
  if (kind != nullptr && !MissingKeyIds(*kind, row.before(), keys).empty()) {
    return "its earlier secrets are encrypted with a key that this node does not have";
  }
  v1::WorkflowScopeSpec scope;
  if (row.kind() == schema::kWorkflowScope && row.has_before() && scope.ParseFromString(row.before()) &&
      !GetLive(context.reader, schema::kWorkflow, scope.active_id()).ok()) {
    return "its earlier version was deleted since";
  }
  return "";
}

}  // namespace aurora::admin
