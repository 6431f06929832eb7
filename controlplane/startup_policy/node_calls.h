// NodeCalls: blocking calls to this node's admin API and databases. Writes take the path of an administrator's, so they
// are audited, can be undone, and go from a leaf to its hub.
// Thread: one that is not the control loop's; Stop on any. Errors: those of the calls; Cancelled after Stop.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <optional>
#include <string>

#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/cluster/node_db/open.h"
#include "controlplane/peers/peers.h"
#include "controlplane/startup_policy/shared_record.h"

namespace aurora::startup_policy {

class NodeCalls {
 public:
  NodeCalls(admin::Handlers& handlers, const identity::OpenedIdentity& identity)
      : handlers_(handlers), identity_(identity) {}

  absl::StatusOr<v1::ApplyResponse> Apply(const v1::ApplyRequest& request);
  absl::StatusOr<v1::PlanChangeResponse> Plan(const v1::ApplyRequest& request);
  absl::StatusOr<v1::GetSyncStatusResponse> SyncStatus();
  // Requires: clustering is on. Returns nothing if the node stops.
  peers::Responses AskForFileVersions();
  // Returns the secret of the new key, or "" if there is a key already.
  absl::StatusOr<std::string> CreateFirstKey();
  absl::StatusOr<bool> HasPolicy(bool counts_first_key);
  absl::StatusOr<bool> HasFilePolicy();
  absl::StatusOr<bool> HasKey();
  absl::StatusOr<std::optional<SharedRecord>> ReadShared();
  absl::Status WriteShared(const SharedRecord& shared);
  // Returns false while an empty node is loading its bucket.
  bool IsLoaded() const { return handlers_.deps().is_loaded(); }
  // Of the nodes that bootstrap together only the coordinator counts, so that their writes do not conflict.
  absl::StatusOr<bool> CreatedCluster();
  bool IsLeaf() const { return handlers_.PassesToHub("Apply"); }
  std::string node_id() const { return handlers_.node_id(); }
  store::Store& store() { return *handlers_.deps().store; }

  // Returns false as soon as Stop has been called.
  bool Sleep(std::chrono::nanoseconds time) const { return stopped_.wait_for(time) == std::future_status::timeout; }
  void Stop() { stop_.set_value(); }

 private:
  template <class Result, class Begin>
  absl::StatusOr<Result> Await(const Begin& begin);
  template <class Response, class Request>
  absl::StatusOr<Response> Call(const Request& request);
  absl::StatusOr<bool> AskStore(const std::function<absl::StatusOr<bool>(store::Reader&)>& query);
  crypto::SealKeys EncryptionKeys() const;

  admin::Handlers& handlers_;
  const identity::OpenedIdentity& identity_;
  std::promise<void> stop_;
  const std::future<void> stopped_ = stop_.get_future();
};

}  // namespace aurora::startup_policy
