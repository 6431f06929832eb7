// AuditKeeper: keeps copies of the audit logs of the other nodes, and answers from them for nodes that are absent.
// Source: controlplane/policy/audit/copies.h; the question AuditCopies (proto/aurora/v1/kept.proto).
// Thread: Close on any; the others, and all work with the file, on the worker's.
// Bounds: a response has about kFetchedBytes. A log is kept for storage.changes_max_age after its node was last
// heard. A poll names the nodes that are gone only when a responder's copies of them have changed.
// Errors: those of Fetcher and of SQLite. Without clustering only a restore adds copies.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "aurora/v1/kept.pb.h"
#include "controlplane/policy/audit/copies.h"
#include "controlplane/policy/audit/query.h"
#include "controlplane/policy/audit/sweeps.h"
#include "controlplane/service/fetcher.h"
#include "controlplane/service/service.h"

namespace aurora::admin {

// Of one request or response. Their uids take about 200 kB.
inline constexpr size_t kLogsInRangeMax = 4000;

class AuditKeeper final : public service::Service, public Fetcher {
 public:
  AuditKeeper(const service::Deps& deps, service::Executor& worker) : Fetcher(deps, worker, peers::kAuditCopies) {}

  void Start(peers::Dispatcher& calls) override;
  void Tick(int64_t now_ms) override;

  // This node is shutting down: the copies that others fetch from now on are complete.
  void Close() { closed_ = true; }
  absl::StatusOr<v1::AuditCopiesResponse> Answer(const v1::AuditCopiesRequest& request);

  // The copies, without those of the nodes in `responded`. A node id that responded may still have earlier disks.
  absl::StatusOr<std::vector<audit::CopiedLog>> Absent(const std::set<std::string>& responded);
  // Its node has shut down or is silent, so the copy no longer follows the original.
  bool HasEnded(const audit::CopiedLog& log) const;
  // Copies::Select.
  absl::StatusOr<sqlite::Database*> Select(const std::string& uid);
  // Creates the file if necessary.
  absl::StatusOr<audit::Copies*> Opened();
  // Null if this node keeps no copies.
  absl::StatusOr<audit::Copies*> CopiesIfAny();
  // Logs and marks from before this time are not kept.
  int64_t OldestMs() const { return deps().unix_ms() - deps().config->storage.changes_max_age.millis(); }

 private:
  void Prune();
  absl::StatusOr<std::string> Request(bool all) override;
  absl::StatusOr<bool> Store(const std::string& response) override;
  absl::Status AddKnown(audit::Copies& copies, v1::AuditCopiesRequest* request) const;
  absl::StatusOr<uint64_t> DigestOfGone(audit::Copies& copies) const;

  service::Interval poll_{service::kCopyEvery};
  service::Interval prune_{Duration::Seconds(86'400), /*first_after=*/Duration::Seconds(60)};
  std::atomic<bool> closed_{false};
  std::optional<audit::Copies> copies_;
  audit::Sweeps sweeps_;
};

}  // namespace aurora::admin
