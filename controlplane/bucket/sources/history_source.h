// HistorySource: the usage totals, audit logs and records of changes that this hub keeps of all nodes. It calls the
// node's own handlers, as a backup does. Thread: the keeper's. Bounds: the headers of all blocks, a number for each log
// and the ids of the changes are in memory. Errors: those of the handlers.
// Always: it does not return what it has merged since the last Seek, and no earlier value that holds a secret.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "aurora/v1/changes.pb.h"
#include "controlplane/admin/backup/usage_collector.h"
#include "controlplane/bucket/sources/cluster_node.h"
#include "controlplane/peers/dispatcher.h"

namespace aurora::bucket {

class HistorySource final : public Source, backup::Nodes, backup::RecordSink {
 public:
  HistorySource(Waiter& waiter, const peers::Dispatcher& calls, const ClusterNode& node, std::string node_id);

  absl::Status Merge(const v1::BucketRecords& records) override;
  void Seek(const v1::BucketCoverage& known) override;
  absl::StatusOr<std::optional<v1::BucketCoverage>> Read(v1::BucketRecords& out) override;

 private:
  absl::Status MergeChanges(const v1::BucketRecords& records);
  // These three return true if there is no more.
  absl::StatusOr<bool> ReadUsage(v1::BucketRecords& out);
  absl::StatusOr<bool> ReadAudit(v1::BucketRecords& out);
  absl::StatusOr<bool> ReadChanges(v1::BucketRecords& out);

  // The collector of usage reaches this node and `collected_` through these.
  absl::StatusOr<std::vector<backup::Member>> Members() override;
  absl::StatusOr<std::string> Ask(const std::string& node_id, const std::string& method,
                                  const std::string& request) override;
  absl::Status Pause(Duration /*time*/) override { return absl::OkStatus(); }
  int64_t Add(backup::RecordKind kind, std::string_view data) override;
  void Remove(int64_t /*id*/) override {}  // A block that was replaced stays until the series is written again.
  const absl::Status& status() const override { return room_; }

  Waiter& waiter_;
  const peers::Dispatcher& calls_;
  const ClusterNode& node_;
  const std::string node_id_;

  std::optional<backup::UsageCollector> usage_;
  v1::BucketRecords collected_;
  absl::Status room_;  // It is an error while `collected_` is full.

  std::map<std::string, int64_t> newest_entries_;  // by the uid of the log
  std::string logs_after_;
  bool reads_own_log_only_ = false;

  v1::ChangeCursor changes_after_;
  int64_t changes_since_ms_ = 0;
  std::set<std::string> merged_changes_;  // by id
};

}  // namespace aurora::bucket
