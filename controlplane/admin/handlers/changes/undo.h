// Undo: restores the rows of a change in one transaction, with the rights of the caller.
// Source: docs/internals/change-history.md#undo. Thread: Run on the store's.
// Errors: FailedPrecondition names the rows that are in the way; nothing is written then.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "controlplane/admin/handlers/changes/recorder.h"
#include "controlplane/changes/watch/reversion.h"

namespace aurora::admin {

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
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  absl::Status Restore(const store::Transaction& tx, const v1::ChangedRow& row);
  std::string WhyBlocked(const v1::ChangedRow& row, const store::EditContext& context) const;

  const Deps& deps_;
  Caller caller_;
  const v1::UndoChangeRequest request_;
  const std::shared_ptr<ChangeRecorder> recorder_;
  std::optional<store::Entry> last_;
  std::vector<std::string> blocked_;  // a sentence for each row
  std::vector<std::string> warnings_;
  bool revokes_ = false;
  bool edited_ = false;  // one of blocked_ was
};

// Makes the writes of an undo for a plan. The response has only the id of the change and the warnings.
// Requires: the deps of a Rehearsal, which outlive the reply.
void RehearseUndo(const Deps& deps, const Caller& caller, const v1::UndoChangeRequest& request,
                  const Reply<AnyResponse>& reply);

}  // namespace aurora::admin
