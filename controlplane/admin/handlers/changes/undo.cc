#include "controlplane/admin/handlers/changes/undo.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/access/revoking.h"
#include "controlplane/admin/handlers/changes/revival.h"
#include "controlplane/admin/handlers/changes/view.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/policy/older_nodes.h"
#include "controlplane/admin/handlers/policy/unreadable_secrets.h"
#include "controlplane/changes/history/history.h"
#include "controlplane/changes/undo/restore.h"
#include "controlplane/changes/undo/summary.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

std::string FirstSentences(const std::vector<std::string>& sentences) {
  constexpr std::ptrdiff_t kShown = 5;
  const std::ptrdiff_t more = std::max<std::ptrdiff_t>(std::ssize(sentences) - kShown, 0);
  return absl::StrJoin(sentences.begin(), sentences.end() - more, "; ") +
         (more > 0 ? "; and " + std::to_string(more) + " more" : "");
}

// Whether the undo brings back a secret that the entity does not have now.
bool RestoresOlderSecret(const Deps& deps, const v1::ChangedRow& row, const store::Entry& now) {
  store::Entry earlier = now;
  earlier.resolved = row.before();
  return row.has_before() && HasOtherSecret(deps, earlier, now);
}

// Whether an undo of the change is a command about its keys: it concerns one entity, or has only stopped keys.
bool IsAboutKeys(const v1::ChangeRecord& change) {
  const auto stops_key = [](const v1::ChangedRow& row) {
    const bool sets_expiry = row.kind() == schema::kAuthKey && changes::HasField(row, "expires_at");
    return changes::IsBookkeeping(row) || row.has_disable() || sets_expiry;
  };
  return changes::CountEntities(change) == 1 || std::ranges::all_of(change.rows(), stops_key);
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

int UndoOrder(const v1::ChangedRow& row) {
  constexpr int kLast = 1000;
  const int order =
      schema::InfoOfKind(changes::ShownKind(row)).export_order + (row.kind() == schema::kWorkflowScope ? 1 : 0);
  return row.kind() == schema::kApplySet ? kLast : row.before_digest() == 0 ? kLast - order : order;
}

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
  changed_at_ms_ = change.at_ms();
  enables_keys_ = request_.enable_keys() || IsAboutKeys(change);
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
  std::ranges::stable_sort(rows, {}, [](const v1::ChangedRow* row) { return UndoOrder(*row); });
  for (const v1::ChangedRow* const row : rows) {
    // An owner keeps the rows that stay.
    const bool is_whole = blocked_.empty() && !left_out && stopped_keys_.empty();
    if (row->kind() != schema::kApplySet || (is_whole && last_.has_value())) {
      AURORA_RETURN_IF_ERROR(Restore(tx, *row));
    }
  }
  if (!blocked_.empty() && !(request_.partial() && last_.has_value())) {
    return Rejection(change);
  }
  recorder_->record().set_partly(left_out || !blocked_.empty() || !stopped_keys_.empty());
  warnings_.insert(warnings_.end(), blocked_.begin(), blocked_.end());
  if (!stopped_keys_.empty()) {
    warnings_.push_back(
        absl::StrCat("these keys still do not work, because they may have leaked: ", FirstSentences(stopped_keys_),
                     ". To enable them too: aurora-ctl undo ", change.id(), " --enable-keys"));
  }
  return absl::OkStatus();
}

absl::Status Undo::Rejection(const v1::ChangeRecord& change) const {
  return FailedPrecondition("change " + change.id() + " cannot be undone: " + FirstSentences(blocked_) +
                            (edited_ ? ". Undo the later changes first, or overwrite them with --force" : "") +
                            (needs_secrets_ ? ". If no earlier secret has leaked, add --restore-secrets" : "") +
                            (last_.has_value() ? ". --partial undoes the rest" : ""));
}

void Undo::Describe(v1::UndoChangeResponse& response) const {
  response.mutable_warnings()->Add(warnings_.begin(), warnings_.end());
  response.mutable_restored_secrets()->Add(restored_secrets_.begin(), restored_secrets_.end());
  response.set_keys_left_disabled(static_cast<int32_t>(stopped_keys_.size()));
}

// The secret of a deleted entity was not replaced, unless the entity has had another value in between.
absl::StatusOr<bool> Undo::RestoresReplacedSecret(const v1::ChangedRow& row, const store::EditContext& context) {
  if (!RestoresOlderSecret(deps_, row, context.current)) {
    return false;
  }
  if (context.current.resolved.has_value()) {
    return true;
  }

  if (!written_since_.has_value()) {
    auto& rows = written_since_.emplace();
    const auto note = [&](const v1::ChangeRecord& later) {
      if (later.undoes().empty() && later.id() != recorder_->record().undoes()) {
        for (const v1::ChangedRow& one : later.rows()) {
          rows.emplace(one.kind(), one.id());
        }
      }
      return true;
    };
    AURORA_RETURN_IF_ERROR(changes::History(context.reader.db()).Scan({.since_ms = changed_at_ms_}, note));
  }
  return written_since_->contains({row.kind(), row.id()});
}

absl::StatusOr<std::optional<replication::Write>> Undo::WriteOf(const v1::ChangedRow& row,
                                                                const store::EditContext& context, std::string& why) {
  why = WhyBlocked(row, context);
  const changes::RowState now{context.current.row, context.current.resolved};
  const changes::Obstacle obstacle = changes::ObstacleToUndo(row, now);
  edited_ = edited_ || (obstacle == changes::Obstacle::kEdited && !why.empty());
  if (!why.empty() || obstacle == changes::Obstacle::kRevoked) {
    return std::nullopt;
  }

  std::optional<replication::Write> write = changes::UndoWrite(row, now, context.dot);
  if (write.has_value() && !enables_keys_ && RevivesKey(context.current, *write, deps_.unix_ms())) {
    stopped_keys_.push_back(changes::NameOf(row));
    return std::nullopt;
  }

  // The whole entity stays as it is, and not only its secret, because a secret belongs to its URL.
  AURORA_ASSIGN_OR_RETURN(const bool restores_secret, RestoresReplacedSecret(row, context));
  if (restores_secret && !request_.restore_secrets()) {
    why = "a secret that was replaced would be in use again";
    needs_secrets_ = true;
    return std::nullopt;
  }
  if (restores_secret) {
    v1::ChangedEntity& entity = restored_secrets_.emplace_back();
    entity.set_kind(row.kind());
    entity.set_name(row.id());
  }
  return write;
}

absl::Status Undo::Restore(const store::Transaction& tx, const v1::ChangedRow& row) {
  const bool is_key = row.kind() == schema::kAuthKey;
  const size_t stopped_before = stopped_keys_.size();
  std::string why;
  store::Entry before;
  store::Edit edit = [&](const store::EditContext& context) {
    before = context.current;
    return WriteOf(row, context, why);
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
  if (stopped_keys_.size() > stopped_before) {
    return absl::OkStatus();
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
        return RestoresOlderSecret(deps_, row, context.current)
                   ? "it was edited since, and its earlier secrets would return"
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
