// Calls that are forwarded to the node that the caller has named, so that one address is enough to look after all
// nodes. Only those are forwarded whose answer depends on the node.
#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "controlplane/admin/handlers/access/call_codec.h"
#include "controlplane/admin/handlers/access/serve.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/traffic/everywhere.h"
#include "shared/base/status.h"

namespace aurora::admin {
namespace {

constexpr auto kForwarded = std::to_array<std::string_view>(
    {"GetNodeStatus", "GetEffectiveConfig", "GetProviderStatus", "TestProvider", "ListExchanges",  "ListEvents",
     "GetSyncStatus", "ListSyncConflicts",  "GetClusterStatus",  "ListNodes",    "ListGossipKeys", "GetFailoverStatus",
     "UnsafeRecover", "RepriceUsage",       "CreateBackup",      "ListBackups",  "VerifyBackup",   "RestoreBackup",
     "DeleteBackup",  "DownloadBackup",     "PlanChange"});  // The plan of a restore needs the node's file.

const AdminMethod* FindForwarded(std::string_view method) {
  return std::ranges::find(kForwarded, method) == kForwarded.end() ? nullptr : FindMethod(method);
}

}  // namespace

void Handlers::Forward(const Caller& caller, const std::string& method, const std::string& request,
                       Reply<std::string> reply) {
  if (FindForwarded(method) == nullptr) {
    reply(InvalidArgument("node: " + method + " is the same on every node; omit the node"));
    return;
  }
  const absl::Status unknown = NotFound("node: \"" + caller.node_id.substr(0, 100) + "\" is not a member");
  if (deps_.cluster == nullptr) {
    reply(unknown);
    return;
  }
  deps_.cluster->CallNodes(
      caller.node_id, peers::kForwarded, EncodeCall(caller, method, request),
      [unknown, node = caller.node_id, reply = std::move(reply)](const PeerAnswers& answers) mutable {
        absl::StatusOr<std::string> answer = answers.empty() ? unknown : answers.front().second;
        if (absl::IsUnavailable(answer.status()) || absl::IsUnimplemented(answer.status())) {
          answer = WithContext("node " + node, answer.status());  // they say "it"
        }
        reply(std::move(answer));
      });
}

void Handlers::AnswerForwarded(const std::string& bytes, Reply<std::string> reply) {
  v1::ForwardedCall call;
  if (!call.ParseFromString(bytes)) {
    reply(InvalidArgument("the forwarded call cannot be read"));
    return;
  }
  if (const AdminMethod* method = FindForwarded(call.method())) {
    Caller caller = CallerOf(call);
    caller.node_id = node_id();  // The call is about this node alone, and is not forwarded again.
    HandleEncoded(ServeAny, *this, caller, *method, call.request(), std::move(reply));
    return;
  }
  reply(absl::UnimplementedError("its version does not forward " + call.method().substr(0, 100)));
}

}  // namespace aurora::admin
