// Undo: restores the rows of a change in one transaction, with the rights of the caller.
// Source: docs/internals/change-history.md#undo. Thread: Run on the store's.
// Errors: FailedPrecondition names the rows that are in the way; nothing is written then.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/admin/handlers/changes/recorder.h"
#include "controlplane/changes/watch/reversion.h"

namespace aurora::admin {

// Other nodes receive the rows in this order, so an entity returns before, and goes after, those that refer to it.
int UndoOrder(const v1::ChangedRow& row);

class Undo final : public Reversion {
 public:
  Undo(const Deps& deps, Caller caller, v1::UndoChangeRequest request);
  // Returns an undo in the name of --revert-on-errors.
  static std::shared_ptr<Reversion> Automatic(const Deps& deps);

  // `why_stays` returns why a row is left out, or "". It may be empty.
  absl::Status Run(const store::Transaction& tx, const v1::ChangeRecord& change, const WhyStays& why_stays) override;
  const v1::ChangeRecord* Committed() const override { return recorder_->committed() ? &recorder_->record() : nullptr; }

  ChangeRecorder& recorder() { return *recorder_; }
  // The row whose enforcement tells that of all; absent: nothing was written.
  const std::optional<store::Entry>& last() const { return last_; }
  bool revokes() const { return revokes_; }
  // Adds the warnings, and what has become of replaced secrets and disabled keys.
  void Describe(v1::UndoChangeResponse& response) const;

 private:
  absl::Status Restore(const store::Transaction& tx, const v1::ChangedRow& row);
  // Absent: the row stays as it is. `why` then gets the reason, if that is in the way of the undo.
  absl::StatusOr<std::optional<replication::Write>> WriteOf(const v1::ChangedRow& row,
                                                            const store::EditContext& context, std::string& why);
  absl::StatusOr<bool> RestoresReplacedSecret(const v1::ChangedRow& row, const store::EditContext& context);
  std::string WhyBlocked(const v1::ChangedRow& row, const store::EditContext& context) const;
  // Names the blocked rows, and the flags that would get past them.
  absl::Status Rejection(const v1::ChangeRecord& change) const;

  const Deps& deps_;
  Caller caller_;
  const v1::UndoChangeRequest request_;
  const std::shared_ptr<ChangeRecorder> recorder_;
  std::optional<store::Entry> last_;
  std::vector<std::string> blocked_;  // a sentence for each row
  std::vector<std::string> warnings_;
  bool revokes_ = false;
  bool edited_ = false;  // one of blocked_ was

  int64_t changed_at_ms_ = 0;
  bool enables_keys_ = false;
  bool needs_secrets_ = false;             // one of blocked_ lacks the confirmation restore_secrets
  std::vector<std::string> stopped_keys_;  // those that stay disabled or expired without enable_keys
  std::vector<v1::ChangedEntity> restored_secrets_;
  std::optional<std::set<std::pair<std::string, std::string>>> written_since_;  // kinds and ids; read when needed
};

// Makes the writes of an undo for a plan. It assumes restore_secrets, so that the plan can ask for that. Of the
// change, the response has only the id.
// Requires: the deps of a Rehearsal, which outlive the reply.
void RehearseUndo(const Deps& deps, const Caller& caller, const v1::UndoChangeRequest& request,
                  const Reply<AnyResponse>& reply);

}  // namespace aurora::admin
