// BackupComparison: finds the entities that differ from a backup, and makes them equal to it with ordinary writes, as
// an undo does. Source: docs/reference/backups.md#restore. Thread: Read on the backups', the rest on the store's.
// Bounds: the backup's policy is held in memory. Always: no API key works again, and no admin token or block changes.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "aurora/v1/changes.pb.h"
#include "controlplane/admin/handlers/listing.h"
#include "controlplane/policy/store/store.h"

namespace aurora::admin {

class BackupComparison {
 public:
  BackupComparison(const Deps& deps, Caller caller, v1::RestoreBackupRequest request)
      : deps_(deps), caller_(std::move(caller)), request_(std::move(request)) {}

  absl::Status Read(const std::string& path);
  // Writes the values that a merge of the backup would bring. It is only for a transaction that is rolled back.
  absl::Status ImitateMerge(const store::Transaction& tx) const;
  // These two expect that the backup was merged.
  absl::Status Revert(const store::Transaction& tx, v1::RestoreBackupResponse& response);
  absl::Status ListKept(store::Reader& reader, v1::RestoreBackupResponse& response) const;

  // The row whose enforcement tells that of all; absent: nothing was written.
  const std::optional<store::Entry>& last() const { return last_; }
  bool revokes() const { return revokes_; }

 private:
  // These describe all that has happened to a row since the backup as one change.
  absl::StatusOr<std::vector<v1::ChangedRow>> Differences(store::Reader& reader) const;
  std::optional<v1::ChangedRow> Compare(store::Reader& reader, const store::Entry& now) const;
  std::string WhyStays(const v1::ChangedRow& row, const store::Entry& then, const store::Entry& now) const;

  store::Entry InBackup(const std::string& kind, const std::string& id) const;
  absl::Status RestoreActiveVersion(const store::Transaction& tx, const v1::ChangedRow& scope);
  absl::Status WriteBack(const store::Transaction& tx, const v1::ChangedRow& row);

  const Deps& deps_;
  const Caller caller_;
  const v1::RestoreBackupRequest request_;
  std::map<std::pair<std::string, std::string>, store::Entry> backup_;  // by kind and id
  std::optional<store::Entry> last_;
  bool revokes_ = false;
};

// Returns why this node cannot do what the request asks for, before anything is merged.
absl::Status CheckRestore(const Deps& deps, const v1::RestoreBackupRequest& request);

// Makes the writes of an exact restore for a plan. The response has only what would stay.
// Requires: the deps of a Rehearsal, which outlive the reply.
void RehearseRestore(const Deps& deps, const Caller& caller, const v1::RestoreBackupRequest& request,
                     const Reply<AnyResponse>& reply);

}  // namespace aurora::admin
