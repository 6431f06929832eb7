// Problems: why this node cannot do all of its job although its processes run. They make the status of the node and of
// the cluster unhealthy, and each becomes an event when it begins.
// Thread: Update and Warning on the control loop; List on any.
#pragma once

#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/main/export_watch.h"
#include "controlplane/policy/store/store.h"
#include "shared/rolepage/control_page.h"

namespace aurora::node {

class Problems {
 public:
  Problems(const std::string& state_dir, std::string node_id)
      : policy_path_(state_dir + "/aurora.db"), node_id_(std::move(node_id)) {}

  // `sync_problem`: Cluster::SyncProblem(), or empty. `key_problem`: EncryptionWatch::Problem().
  void Update(const std::optional<rolepage::DataState>& data, const std::string& sync_problem,
              const std::string& key_problem, const admin::UsageFileState& sums, store::Store& store);
  // The most urgent one first.
  std::vector<std::string> List() const;
  // Returns what the status of every node shows about this one, although it stays healthy; "": nothing.
  std::string Warning() const;

 private:
  void WatchExport(const std::optional<rolepage::DataState>& data, store::Store& store);

  ExportWatch export_;
  const std::string policy_path_;
  const std::string node_id_;
  std::set<std::string> types_;  // of the events of the present problems
  mutable std::mutex mutex_;
  std::vector<std::string> list_;  // guarded by mutex_
};

}  // namespace aurora::node
