// ControlPlane: one run of the real services on a node's files, with a simulated clock, network and threads.
// Thread: one.
#pragma once

#include <memory>

#include "controlplane/admin/services/services.h"
#include "controlplane/policy/store/writer.h"

namespace aurora::servicesim {

class World;
struct Node;

// The other nodes as this one reaches them, with random delays.
std::unique_ptr<peers::Peers> NewNetwork(World& world, Node& node);

class ControlPlane {
 public:
  ControlPlane(World& world, Node& node);
  ~ControlPlane();

  // Runs `apply` in a transaction of the policy store, at once.
  absl::Status Write(const std::function<absl::Status(store::Writer&, uint64_t wall_ms)>& apply);

  store::Writer& writer() { return *writer_; }
  admin::Services& services() { return *services_; }
  const peers::Dispatcher& calls() const { return calls_; }

 private:
  Node& node_;
  config::Config config_;
  store::StoreOptions options_;
  std::unique_ptr<store::Writer> writer_;
  std::unique_ptr<peers::Peers> network_;
  std::unique_ptr<service::Executor> queries_;
  peers::Dispatcher calls_;
  std::unique_ptr<admin::Services> services_;
};

}  // namespace aurora::servicesim
