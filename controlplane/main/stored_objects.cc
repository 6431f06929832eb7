#include "controlplane/main/stored_objects.h"

#include <utility>
#include <vector>

#include "controlplane/admin/handlers/cluster_api.h"
#include "shared/log/log.h"

namespace aurora::node {
namespace {

using objects::ObjectLedger;

constexpr Duration kPeerWithin = Duration::Seconds(2);

void UseCluster(admin::ClusterApi* cluster, ObjectLedger::Deps& deps) {
  deps.ask_peers = [cluster](const std::string& node_id, const std::string& method, const std::string& request,
                             const std::function<void(ObjectLedger::Responses)>& done) {
    cluster->AskPeers(node_id, method, request, kPeerWithin, [done](const admin::PeerAnswers& answers) {
      ObjectLedger::Responses responses;
      for (const auto& [node, response] : answers) {
        responses.push_back(response);
      }
      done(std::move(responses));
    });
  };
  deps.live_nodes = [cluster](const std::function<void(std::vector<std::string>)>& done) {
    cluster->Nodes([done](const absl::StatusOr<v1::ListNodesResponse>& list) {
      const v1::ListNodesResponse known = list.value_or(v1::ListNodesResponse());
      std::vector<std::string> live;
      for (const v1::ClusterNode& node : known.nodes()) {
        if ((node.status() == "alive" || node.status() == "suspect") && node.role() != "guest" &&
            node.role() != "witness") {
          live.push_back(node.node_id());
        }
      }
      done(std::move(live));
    });
  };
}

ObjectLedger::Deps LedgerDeps(uv::Mailbox& mailbox, const admin::Deps& handlers) {
  ObjectLedger::Deps deps;
  deps.store = handlers.store;
  deps.node_id = handlers.config->cluster.node_id;
  deps.unix_ms = handlers.unix_ms;
  deps.post = [&mailbox](std::function<void()> task) { (void)mailbox.Post(std::move(task)); };
  deps.await_enforced = [report = handlers.enforcement.report](const store::Entry& row, Duration timeout,
                                                               const std::function<void()>& done) {
    report({row.kind, row.id, row.seq}, timeout, [done](const v1::Propagation& /*nodes*/) { done(); });
  };
  if (handlers.cluster != nullptr) {
    UseCluster(handlers.cluster, deps);
  }
  return deps;
}

}  // namespace

StoredObjects::StoredObjects(uv::Loop& loop, uv::Mailbox& mailbox, const admin::Deps& handlers)
    : ledger_(LedgerDeps(mailbox, handlers)) {
  auto socket = objects::LedgerSocket::Open(loop, handlers.config->storage.runtime_dir + "/objects.sock", ledger_);
  if (socket.ok()) {
    socket_ = *std::move(socket);
  } else {
    log::Error("the owners of stored objects cannot be recorded", {{"why", socket.status()}});
  }
}

bool StoredObjects::Respond(const std::string& method, const std::string& request, admin::Reply<std::string>& reply) {
  v1::ClaimUsage claim;
  if (method != ObjectLedger::kClaimQuestion || !claim.ParseFromString(request)) {
    return false;
  }
  ledger_.Grant(claim,
                [to = std::make_shared<admin::Reply<std::string>>(std::move(reply))](ObjectLedger::Result result) {
                  v1::LedgerResponse response;
                  response.set_result(result);
                  (*to)(response.SerializeAsString());
                });
  return true;
}

}  // namespace aurora::node
