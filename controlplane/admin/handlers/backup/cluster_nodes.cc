#include "controlplane/admin/handlers/backup/cluster_nodes.h"

#include <chrono>
#include <future>
#include <map>
#include <memory>
#include <thread>
#include <utility>

#include "aurora/v1/backup.pb.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/peers/dispatcher.h"

namespace aurora::admin {
namespace {

constexpr std::chrono::milliseconds kCheckStopEvery{50};
constexpr Duration kRecordsWithin = peers::kRestoreRecords.timeout;  // for every call of a backup

}  // namespace

template <class T, class Start>
absl::StatusOr<T> ClusterNodes::Await(const Start& start) {
  AURORA_RETURN_IF_ERROR(Pause(Duration()));
  const auto promise = std::make_shared<std::promise<absl::StatusOr<T>>>();
  auto result = promise->get_future();
  start([promise](absl::StatusOr<T> value) { promise->set_value(std::move(value)); });
  while (result.wait_for(kCheckStopEvery) != std::future_status::ready) {
    AURORA_RETURN_IF_ERROR(Pause(Duration()));
  }
  return result.get();
}

absl::Status ClusterNodes::Pause(Duration time) {
  for (int64_t left_ms = time.millis(); left_ms > 0 && !deps_.backups->stopping(); left_ms -= kCheckStopEvery.count()) {
    std::this_thread::sleep_for(kCheckStopEvery);
  }
  return deps_.backups->stopping() ? absl::CancelledError("the process is shutting down") : absl::OkStatus();
}

absl::StatusOr<std::vector<backup::Member>> ClusterNodes::Members() {
  ClusterApi* const cluster = deps_.cluster;
  std::vector<backup::Member> members = {{own_.node_id(), cluster == nullptr || !cluster->IsLeaf()}};
  if (cluster == nullptr) {
    return members;
  }
  std::map<std::string, backup::Member> others;
  AURORA_ASSIGN_OR_RETURN(const auto listed,
                          Await<v1::ListNodesResponse>([&](const auto& done) { cluster->Nodes(done); }));
  for (const v1::ClusterNode& node : listed.nodes()) {
    if (node.status() != "left" && node.role() != "guest") {
      others[node.node_id()] = {node.node_id(), false, Unavailable("it is not connected")};
    }
  }
  // An empty restore goes to all at once, so that silent nodes cost one timeout together.
  for (const ClusterApi::Group group : {ClusterApi::Group::kAll, ClusterApi::Group::kHubs}) {
    AURORA_ASSIGN_OR_RETURN(const PeerAnswers answers, Await<PeerAnswers>([&](const auto& done) {
                              cluster->CallGroup(group, peers::kRestoreRecords.Within(peers::kQueryTimeout), {}, done);
                            }));
    for (const auto& [node_id, answer] : answers) {
      others[node_id] = {node_id, group == ClusterApi::Group::kHubs, answer.status()};
    }
  }
  others.erase(own_.node_id());
  for (auto& [node_id, member] : others) {
    members.push_back(std::move(member));
  }
  return members;
}

absl::StatusOr<std::string> ClusterNodes::Ask(const std::string& node_id, const std::string& method,
                                              const std::string& request) {
  if (node_id == own_.node_id()) {
    return Await<std::string>([&](const auto& done) { own_.peer_calls().Dispatch(method, request, done); });
  }
  AURORA_ASSIGN_OR_RETURN(PeerAnswers answers, Await<PeerAnswers>([&](const auto& done) {
                            deps_.cluster->AskPeers(node_id, method, request, kRecordsWithin, done);
                          }));
  if (answers.empty()) {
    return Unavailable("it is no longer a member");
  }
  return std::move(answers.front().second);
}

}  // namespace aurora::admin
