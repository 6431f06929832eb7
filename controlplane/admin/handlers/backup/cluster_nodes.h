// ClusterNodes: lets the backup thread query the nodes of the cluster, including this one, and wait for the responses.
// Thread: the backup thread. Errors: those of backup::Nodes. Always: no wait outlasts BackupThread::Stop.
#pragma once

#include <string>
#include <vector>

#include "controlplane/admin/backup/nodes.h"
#include "controlplane/admin/handlers/handlers.h"

namespace aurora::admin {

class ClusterNodes final : public backup::Nodes {
 public:
  ClusterNodes(const Deps& deps, Handlers& own) : deps_(deps), own_(own) {}

  absl::StatusOr<std::vector<backup::Member>> Members() override;
  absl::StatusOr<std::string> Ask(const std::string& node_id, const std::string& method,
                                  const std::string& request) override;
  absl::Status Pause(Duration time) override;

 private:
  // Calls `start` with a callback, and returns what that receives.
  template <class T, class Start>
  absl::StatusOr<T> Await(const Start& start);

  const Deps& deps_;
  Handlers& own_;
};

}  // namespace aurora::admin
