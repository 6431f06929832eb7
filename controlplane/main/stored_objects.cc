#include "controlplane/main/stored_objects.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/usage/data_plane.h"
#include "shared/base/status.h"

namespace aurora::node {
namespace {

using objects::ObjectLedger;

// The ledger and the reader share one way to call their peers.
constexpr Duration kPeerWithin = std::max(peers::kClaimUsage.timeout, peers::kReadResponse.timeout);
constexpr size_t kPagesWaiting = 1024;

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
    cluster->LiveNodes([done](const absl::StatusOr<std::vector<std::string>>& live) {
      done(live.value_or(std::vector<std::string>()));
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

absl::StatusOr<v1::LedgerResponse> ReadPage(const config::Config& config, const v1::ReadResponse& read) {
  v1::DataPlaneCall call;
  call.mutable_read_response()->set_auth_key_id(read.auth_key_id());
  call.mutable_read_response()->set_id(read.id());
  call.mutable_read_response()->set_offset(read.offset());
  AURORA_ASSIGN_OR_RETURN(const std::string body, traffic::CallDataPlane(config, call));
  v1::LedgerResponse response;
  response.set_result(body.empty() ? v1::LedgerResponse::DECLINED : v1::LedgerResponse::DONE);
  response.set_page(body.empty() ? "" : body.substr(1));
  return response;
}

}  // namespace

StoredObjects::StoredObjects(channel::Server& channel, uv::Mailbox& mailbox, const admin::Deps& handlers,
                             ReadKeyUsage read_key_usage)
    : config_(*handlers.config),
      read_key_usage_(std::move(read_key_usage)),
      ledger_(LedgerDeps(mailbox, handlers)),
      reader_(LedgerDeps(mailbox, handlers)) {
  channel.Serve(channel::Service::kLedger, [this](const std::string& call, const channel::Reply& reply) {
    if (v1::LedgerRequest request; request.ParseFromString(call)) {
      Handle(request, [reply](const v1::LedgerResponse& response) { reply(response.SerializeAsString()); });
    } else {
      reply(InvalidArgument("the call cannot be read"));
    }
  });
}

void StoredObjects::Handle(const v1::LedgerRequest& request, const LedgerReply& respond) {
  if (request.has_key_usage()) {
    read_key_usage_(request.key_usage(), respond);
    return;
  }
  if (request.has_read()) {
    reader_.Read(request.read(), respond);
    return;
  }
  ledger_.Handle(request, [respond](ObjectLedger::Result result) {
    v1::LedgerResponse response;
    response.set_result(result);
    respond(response);
  });
}

void StoredObjects::ServePage(v1::ReadResponse read, admin::Reply<v1::LedgerResponse> reply) {
  if (pages_ == nullptr) {
    pages_ = std::make_unique<traffic::Worker>(kPagesWaiting);
  }
  traffic::Worker::Task task = [this, read = std::move(read), reply = std::move(reply)](bool run) mutable {
    reply(run ? ReadPage(config_, read) : Unavailable("it is stopping or overloaded"));
  };
  if (!pages_->Post(task)) {
    task(false);
  }
}

void StoredObjects::HandleCalls(peers::Dispatcher& calls) {
  calls.Handle(peers::kReadResponse, std::bind_front(&StoredObjects::ServePage, this));
  calls.Handle(peers::kClaimUsage, [this](const v1::ClaimUsage& claim, const admin::Reply<v1::LedgerResponse>& reply) {
    ledger_.Grant(claim, [reply](ObjectLedger::Result result) {
      v1::LedgerResponse response;
      response.set_result(result);
      reply(response);
    });
  });
}

}  // namespace aurora::node
