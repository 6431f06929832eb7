// EditWriter: writes the edits of one SaveEdits call, and collects what its response needs.
// Source: docs/reference/admin-api.md#edits. Internal to controlplane/admin/handlers.
// Thread: the store's, inside one transaction, which the caller must roll back after an error.
// Always: an edit makes the same writes, with the same permissions, as the calls that put and delete its entity. One
// that finds the policy as it wants it succeeds whatever its author has seen, so a call can be repeated.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "controlplane/admin/handlers/edits/edit.h"
#include "controlplane/admin/handlers/policy/reference_finder.h"

namespace aurora::admin {

struct WrittenEdits {
  v1::SaveEditsResponse response;
  std::vector<ReferenceFinder::Row> rows;  // as they are now
  std::optional<store::Entry> awaited;     // the row whose enforcement the response reports
  std::vector<std::string> budgets;        // the ids of those that were written
  bool changes_calendar = false;
  bool revokes = false;
};

class EditWriter {
 public:
  EditWriter(const Deps& deps, const Caller& caller, const v1::SaveEditsRequest& request, int64_t now_ms,
             const store::Transaction& tx, WrittenEdits& out)
      : deps_(deps), caller_(caller), request_(request), now_ms_(now_ms), tx_(tx), out_(out) {}

  absl::Status Write(const ParsedEdit& edit);

 private:
  absl::Status Put(const ParsedEdit& edit, const Plan& plan, const std::optional<store::Entry>& old);
  absl::Status WriteBudgets(const ParsedEdit& edit, v1::SavedEntity& team);
  absl::Status Delete(const ParsedEdit& edit, const std::optional<store::Entry>& old);
  bool Moves(const Plan& plan, const store::Entry& old, const std::string& old_id) const;
  absl::Status LeaveOldName(const ParsedEdit& edit, const store::Entry& old);
  absl::Status Remove(const store::Entry& entity);
  absl::Status CheckExpiry(const ParsedEdit& edit, const store::Entry& written);
  absl::StatusOr<store::WriteResult> Commit(const store::WriteRequest& write);
  v1::SavedEntity& Report(const std::string& kind, const std::string& name, const char* result);

  const Deps& deps_;
  const Caller& caller_;
  const v1::SaveEditsRequest& request_;
  const int64_t now_ms_;
  const store::Transaction& tx_;
  WrittenEdits& out_;
  int changed_rows_ = 0;
};

}  // namespace aurora::admin
