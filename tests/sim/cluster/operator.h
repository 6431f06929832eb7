// Operator: the commands of aurora-ctl. Each lets simulated time pass until it has its response.
// Thread: one. Errors: Unavailable if the control plane does not run, or does not respond in time.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "aurora/v1/admin.pb.h"
#include "tests/sim/cluster/world.h"

namespace aurora::clustersim {

class Operator {
 public:
  explicit Operator(World& world) : world_(world) {}

  // These three return an empty message on an error.
  v1::GetClusterStatusResponse Status(const Machine& at);
  v1::GetFailoverStatusResponse FailoverStatus(const Machine& at);
  v1::ListNodesResponse Nodes(const Machine& at);
  // Returns the entry of `nodes list`, which is empty if there is none.
  v1::ClusterNode Node(const Machine& at, std::string_view node_id);
  // Returns true if every running control plane calls the cluster healthy, and every running data plane has one.
  bool AllHealthy();

  // Writes need a hub, because the admin API of a leaf passes them on. Both wait for all nodes.
  absl::StatusOr<v1::Propagation> CreateKey(const Machine& at, const std::string& key, const std::string& spec = "key");
  absl::StatusOr<v1::Propagation> Revoke(const Machine& at, const std::string& key);
  // Returns as soon as this hub has stored the revocation.
  absl::Status RevokeWithoutWaiting(const Machine& at, const std::string& key);
  // Returns true if a command with this result exits 0 under --strict.
  static bool IsStrictSuccess(const absl::StatusOr<v1::Propagation>& result);

  absl::Status Cordon(const Machine& node, bool any_region = false);
  absl::Status Uncordon(const Machine& node);
  absl::Status Drain(const Machine& at, const std::string& node_id);
  absl::Status Undrain(const Machine& at, const std::string& node_id);
  absl::Status FailoverTo(const Machine& at, const std::string& node_id);
  absl::Status SwitchRegion(const Machine& at, const std::string& region);
  absl::Status Remove(const Machine& at, const std::string& node_id);
  absl::Status Contact(const Machine& at, const std::string& address);
  absl::Status UnsafeRecover(const Machine& at);

  // These are the commands `cluster members-key` and `keyring`. The lists are empty on an error.
  absl::Status RevokeMembersKey(const Machine& at, const std::string& id);
  v1::ListMembersKeysResponse MembersKeys(const Machine& at);
  absl::StatusOr<v1::GossipKeyInfo> InstallGossipKey(const Machine& at, const std::string& key_base64);
  absl::Status UseGossipKey(const Machine& at, const std::string& fingerprint);
  absl::Status RemoveGossipKey(const Machine& at, const std::string& fingerprint);
  v1::ListGossipKeysResponse GossipKeys(const Machine& at);

  // Returns the value of a series such as "name" or "name{a=x,b=y}", whose labels are sorted. Of a histogram it returns
  // the count. A node publishes its metrics once a second.
  static constexpr double kNoSeries = -1;
  static double Metric(const Machine& at, std::string_view series);

  // Makes any other call. `send` gets the cluster and the reply. A call with a `command` is noted in the history.
  template <class Response, class Send>
  absl::StatusOr<Response> Call(const Machine& at, const std::string& command, const Send& send) {
    const auto result = std::make_shared<std::optional<absl::StatusOr<Response>>>();
    if (at.control_plane() != nullptr) {
      at.InControlPlane([&] {
        send(at.control_plane()->cluster(),
             admin::Reply<Response>([result](absl::StatusOr<Response> response) { *result = std::move(response); }));
      });
      Await(at, command, [&result] { return result->has_value(); });
    }

    absl::StatusOr<Response> response = std::move(*result).value_or(Unavailable("there is no response"));
    NoteResult(at, command, response.status());
    return response;
  }

 private:
  void Await(const Machine& at, const std::string& command, Condition responded);
  void NoteResult(const Machine& at, const std::string& command, const absl::Status& status);
  // Returns why the bucket lacks a revocation, or "".
  absl::StatusOr<std::string> AwaitBucket(const Machine& at, const store::Entry& entry);
  // A write without a spec revokes the key. Store returns when it is on the hub's disk, and Write waits for all nodes.
  absl::StatusOr<store::WriteResult> Store(const Machine& at, const std::string& key,
                                           const std::optional<std::string>& spec);
  absl::StatusOr<v1::Propagation> Write(const Machine& at, const std::string& key,
                                        const std::optional<std::string>& spec);

  World& world_;
};

}  // namespace aurora::clustersim
