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

// Backups may be large. A node that stops answers nothing, but its stream ends, and with it the wait.
constexpr Duration kForwardedWithin = Duration::Seconds(600);

template <class Request, class Response>
void AnswerOf(Handlers& handlers, const v1::ForwardedCall& call, Reply<std::string> reply) {
  const Caller caller = CallerOf(call);
  Decoded<Request, Response>(
      call.request(),
      [&](const Request& request, Reply<Response> done) { Serve(handlers, caller, request, std::move(done)); },
      std::move(reply));
}

struct Forwarded {
  std::string_view method;
  void (*answer)(Handlers& handlers, const v1::ForwardedCall& call, Reply<std::string> reply);
};
constexpr std::array kForwarded = {
    Forwarded{"GetNodeStatus", AnswerOf<v1::GetNodeStatusRequest, v1::GetNodeStatusResponse>},
    Forwarded{"GetEffectiveConfig", AnswerOf<v1::GetEffectiveConfigRequest, v1::GetEffectiveConfigResponse>},
    Forwarded{"GetProviderStatus", AnswerOf<v1::GetProviderStatusRequest, v1::GetProviderStatusResponse>},
    Forwarded{"TestProvider", AnswerOf<v1::TestProviderRequest, v1::TestProviderResponse>},
    Forwarded{"ListExchanges", AnswerOf<v1::ListExchangesRequest, v1::ListExchangesResponse>},
    Forwarded{"ListEvents", AnswerOf<v1::ListEventsRequest, v1::ListEventsResponse>},
    Forwarded{"GetSyncStatus", AnswerOf<v1::GetSyncStatusRequest, v1::GetSyncStatusResponse>},
    Forwarded{"ListSyncConflicts", AnswerOf<v1::ListSyncConflictsRequest, v1::ListSyncConflictsResponse>},
    Forwarded{"GetClusterStatus", AnswerOf<v1::GetClusterStatusRequest, v1::GetClusterStatusResponse>},
    Forwarded{"ListNodes", AnswerOf<v1::ListNodesRequest, v1::ListNodesResponse>},
    Forwarded{"ListGossipKeys", AnswerOf<v1::ListGossipKeysRequest, v1::ListGossipKeysResponse>},
    Forwarded{"GetFailoverStatus", AnswerOf<v1::GetFailoverStatusRequest, v1::GetFailoverStatusResponse>},
    Forwarded{"UnsafeRecover", AnswerOf<v1::UnsafeRecoverRequest, v1::UnsafeRecoverResponse>},
    Forwarded{"RepriceUsage", AnswerOf<v1::RepriceUsageRequest, v1::RepriceUsageResponse>},
    Forwarded{"CreateBackup", AnswerOf<v1::CreateBackupRequest, v1::CreateBackupResponse>},
    Forwarded{"ListBackups", AnswerOf<v1::ListBackupsRequest, v1::ListBackupsResponse>},
    Forwarded{"VerifyBackup", AnswerOf<v1::VerifyBackupRequest, v1::VerifyBackupResponse>},
    Forwarded{"RestoreBackup", AnswerOf<v1::RestoreBackupRequest, v1::RestoreBackupResponse>},
    Forwarded{"DeleteBackup", AnswerOf<v1::DeleteBackupRequest, v1::DeleteBackupResponse>},
    Forwarded{"DownloadBackup", AnswerOf<v1::DownloadBackupRequest, v1::DownloadBackupResponse>},
};

const Forwarded* FindForwarded(std::string_view method) {
  const auto* const found =
      std::find_if(kForwarded.begin(), kForwarded.end(), [&](const Forwarded& each) { return each.method == method; });
  return found == kForwarded.end() ? nullptr : found;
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
  deps_.cluster->AskPeers(
      caller.node_id, "Forwarded", EncodeCall(caller, method, request), kForwardedWithin,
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
  const Forwarded* const found = FindForwarded(call.method());
  if (found != nullptr) {
    found->answer(*this, call, std::move(reply));
    return;
  }
  reply(absl::UnimplementedError("its version does not forward " + call.method().substr(0, 100)));
}

}  // namespace aurora::admin
