// Cluster: this node as a member of a cluster. It drives gossip, Control streams, roster, election and policy
// replication on the control loop, and answers the admin API's questions about them.
// Source: docs/internals/architecture.md, docs/internals/founding.md. Thread: the control loop's; the methods of
// ClusterApi may be called from any thread. Bounds: those of the parts.
// Errors: Open names the setting; AlreadyExists when a port is taken. Order: step, store, send, re-arm.
// Always: nothing of a founding record is announced before it is on disk.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/cluster/hubs/node.h"
#include "controlplane/cluster/node_db/election_db.h"
#include "controlplane/cluster/roster/roster.h"
#include "controlplane/policy/replication/frame.h"
#include "shared/base/status.h"
#include "shared/config/config.h"
#include "shared/metrics/metrics.h"
#include "shared/uv/loop.h"
#include "shared/uv/mailbox.h"

namespace aurora::rolepage {
class ControlPage;
}  // namespace aurora::rolepage

namespace aurora::identity {
class ElectionThread;
}  // namespace aurora::identity

namespace aurora::store {
class Store;
}  // namespace aurora::store

namespace aurora::v1 {
class Revocation;
}  // namespace aurora::v1

namespace aurora::cluster {

// Everything pointed to must outlive the cluster. `election` must have finished its queue before `mailbox` is
// destroyed.
struct ClusterDeps {
  uv::Loop* loop = nullptr;
  uv::Mailbox* mailbox = nullptr;
  const config::Config* config = nullptr;
  store::Store* store = nullptr;              // policy, events and the cluster id
  // shows what the data plane has loaded, and tells it whether it may admit requests
  rolepage::ControlPage* page = nullptr;
  bool rolled_back = false;                   // rollback found at this start; aurora.db may not say so yet
  identity::ElectionThread* election = nullptr;  // stores founding, roster, incarnation and gossip keys
  identity::ElectionState stored;                // content of election.db at the start
  std::string node_uid;
  std::string cluster_id;  // empty: a fresh node
  std::string cluster_of_bucket;  // If it is set, a fresh node joins only this cluster, and bootstraps none.
  std::string version;
  uint64_t epoch = 0;
  std::function<roster::LocalState()> local;  // state of the data plane and load; the cluster fills in the keys
  // Returns a warning about this node for the status of every node, or "".
  std::function<std::string()> warning = [] { return std::string(); };
  // The last condition for a starting data plane. It is polled once all others hold.
  std::function<bool()> may_serve = [] { return true; };
  // Closes the node and opens it again, which completes a switch to another cluster or address.
  std::function<void()> restart = [] {};
  // Receives each revocation that this node cannot store in time.
  std::function<void(const v1::Revocation&)> on_held_revocation = [](const v1::Revocation&) {};
};

class Cluster : public admin::ClusterApi {
 public:
  static absl::StatusOr<std::unique_ptr<Cluster>> Open(ClusterDeps deps);

  // Tells every peer that this node leaves, then runs `done`, after 4 s at most. Destroy the cluster then.
  virtual void Leave(std::function<void()> done) = 0;
  // Hands leadership over if this node leads and another node can lead, then runs `done`, after half a second at most.
  virtual void StepDown(std::function<void()> done) = 0;
  // After StepDown: false while the nodes that keep serving need this node's vote, or need it as their last hub.
  virtual bool MayStop() = 0;
  // True while the voters are changed step by step. A node that may not stop yet then has a reason to keep waiting.
  virtual bool VotesAreMoving() = 0;
  // After StepDown: true while leaves shut down too, and no hub stays to take over their usage.
  virtual bool AwaitsLeaves() = 0;
  // Why policy from other nodes is not stored; empty: it is.
  virtual std::string SyncProblem() const = 0;
  // The ids of the connected nodes whose data plane is up, and which have an encryption key that this node lacks.
  virtual std::vector<std::string> NodesWithOtherKeys() const = 0;
  // Returns "" until the node has bootstrapped or joined a cluster.
  virtual std::string ClusterId() const = 0;
  // Returns the gossip keys that are in effect, the primary one first.
  virtual std::vector<crypto::Secret> GossipKeyring() const = 0;
  // Returns the hubs that gossip sees alive, including this node if it is one.
  virtual std::vector<hubs::Node> LiveHubs() const = 0;
  // Returns true if a stream of policy to any other node is open, and gossip has a hub that it does not suspect.
  virtual bool HasHub() const = 0;
  // Returns true once the cluster has stored a write or served a request.
  virtual bool IsUsed() const = 0;
  // Returns the uids of the nodes that this hub remembers as failed or left.
  virtual std::vector<std::string> AbsentNodes() const = 0;
  // Removes one of those. Its certificate stays valid, so it can join again.
  virtual void RemoveSilent(const std::string& uid) = 0;
  // Tells a leaf without a hub that no hub writes to the bucket either. Call it about each second while that holds.
  virtual void OnClaimLapsed() = 0;
  // Calls ClusterDeps::restart.
  virtual void Restart() = 0;
  // Exchanges gossip state with a node, unless that is known to be alive.
  virtual void Meet(const std::string& node_id, const std::string& gossip_addr) = 0;
  // Makes this fresh node the first member of ClusterDeps::cluster_of_bucket.
  virtual void ContinueCluster() = 0;
  virtual std::shared_ptr<metrics::Source> metrics() = 0;
  // The store's feed moved. Any thread.
  virtual void OnHead(uint64_t head, uint64_t urgent) = 0;
  // See PolicySync::Report. Any thread.
  virtual void Report(replication::RowRef row, Duration timeout, std::function<void(v1::Propagation)> done) = 0;
};

}  // namespace aurora::cluster
