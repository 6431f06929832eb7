// Questions: calls between nodes: who is called and by which route, and the calls that hubs serve for leaves. Source:
// docs/protocols/hubs.md#questions.
// Thread: the control loop's; ReportRow on any. Errors: Unavailable if there is no route. `api` serves the status that
// a leaf requests of this hub.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/cluster/node/context.h"
#include "controlplane/cluster/node/leaf_waits.h"
#include "controlplane/cluster/node/role.h"
#include "controlplane/cluster/node/router.h"
#include "controlplane/peers/dispatcher.h"

namespace aurora::cluster {

class Questions {
 public:
  using Group = admin::ClusterApi::Group;
  using Respond = sync::PeerQuestions::Respond;

  Questions(NodeContext& node, HubRole& role, admin::ClusterApi& api) : node_(node), role_(role), api_(api) {}

  void OpenQuestions();
  void AnswerWith(admin::PeerAnswerer answerer);
  std::vector<std::string> RoutedNodes(Group group, const std::string& node_id) const;
  void AskNodes(Group group, const std::string& node_id, const std::string& method, const std::string& request,
                Duration within, const admin::Reply<admin::PeerAnswers>& reply);
  void AskOwnHub(const std::string& method, const std::string& request, Duration within, Respond done);
  void CallOwnHub(const std::string& call, const admin::Reply<std::string>& reply);
  void ReportRow(const replication::RowRef& row, Duration timeout, std::function<void(v1::Propagation)> done);
  void Stop() { leaf_waits_->Stop(); }
  Router& router() { return *router_; }

 private:
  std::optional<sync::SyncVerify::Other> NextHop(const std::string& node_id) const;
  void OnRoutedQuestion(const std::string& method, const std::string& request, Respond respond);
  void HandleCalls();
  void OnLeafCall(const std::string& request, Respond respond);
  void OnPropagation(const v1::RowQuestion& row, const admin::Reply<v1::Propagation>& reply);
  void OnLeavesEnforce(const v1::RowQuestion& row, const admin::Reply<v1::EnforcingLeaves>& reply);
  void ReportThroughHub(const replication::RowRef& row, Instant until, v1::Propagation own,
                        const std::function<void(v1::Propagation)>& done);

  NodeContext& node_;
  HubRole& role_;
  admin::ClusterApi& api_;
  admin::PeerAnswerer answerer_;
  peers::Dispatcher node_calls_;
  peers::Dispatcher hub_calls_;  // A leaf rejects these.
  std::unique_ptr<Router> router_;
  std::unique_ptr<LeafWaits> leaf_waits_;
};

}  // namespace aurora::cluster
