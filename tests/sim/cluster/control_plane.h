// ControlPlane: one start of a node's control plane. It opens the real identity, store, cluster and bucket as
// controlplane/main/node.cc does, but has no admin API: the Operator calls the cluster directly. To a call
// that another node makes to that API, it responds "REQUEST at NODE".
// Thread: one. Requires: its process is the running one, also during destruction.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "controlplane/cluster/node/cluster.h"
#include "controlplane/cluster/node/departure.h"
#include "controlplane/cluster/node_db/open.h"
#include "controlplane/policy/store/store.h"
#include "shared/rolepage/control_page.h"
#include "shared/uv/timer.h"
#include "tests/sim/cluster/bucket_service.h"
#include "tests/sim/cluster/settings_file.h"

namespace aurora::clustersim {

class ControlPlane {
 public:
  enum class Ending { kExit, kReopen };

  // `on_end` must destroy this object, but not before it has returned.
  static absl::StatusOr<std::unique_ptr<ControlPlane>> Open(const config::Config& config, Ledger& ledger,
                                                            const SettingsFile& file,
                                                            std::function<void(Ending)> on_end);
  ~ControlPlane();

  // Reacts as to SIGTERM.
  void Stop();
  // Stands in for the services that have a warning for the status of every node.
  void SetWarning(std::string warning) { warning_ = std::move(warning); }

  cluster::Cluster& cluster() { return *cluster_; }
  store::Store& store() { return *store_; }
  // Returns null if the node has no bucket.
  BucketService* bucket() { return bucket_.get(); }
  // Returns null if the node has no settings file.
  const FileService* file() const { return file_.get(); }
  const std::string& uid() const { return identity_.identity.node_uid; }
  bool stopping() const { return stopping_; }

 private:
  ControlPlane(const config::Config& config, std::function<void(Ending)> on_end);

  absl::Status OpenState(Ledger& ledger, const SettingsFile& file);
  absl::StatusOr<std::string> Answer(const std::string& method, const std::string& request) const;
  void OpenStore();
  cluster::ClusterDeps ClusterDeps();
  roster::LocalState LocalState() const;
  void Leave(Ending ending);

  const config::Config& config_;
  const std::function<void(Ending)> on_end_;
  const uint64_t epoch_;
  uv::Loop loop_;
  uv::Mailbox mailbox_;

  std::unique_ptr<rolepage::ControlPage> page_;
  identity::OpenedIdentity identity_;
  std::unique_ptr<store::Store> store_;
  std::unique_ptr<cluster::Cluster> cluster_;
  std::unique_ptr<BucketService> bucket_;
  std::unique_ptr<FileService> file_;
  std::optional<cluster::Departure> departure_;
  std::string warning_;
  bool stopping_ = false;
};

}  // namespace aurora::clustersim
