// Serve: a call of the admin API, with the rights of its caller. Both faces call the handlers only through it.
// Source: docs/operations/access.md. Thread and errors: those of Handlers; PermissionDenied names the missing right.
// Always: a caller without a role, such as the master key, has no limits. A team reads and writes only what lies at or
// below its user path.
#pragma once

#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "controlplane/admin/handlers/access/team.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/handlers/listing.h"
#include "controlplane/policy/rbac/rights.h"
#include "shared/base/status.h"

namespace aurora::admin {

// Says that texts were kept, not what they are.
inline Reply<v1::ExplainResponse> WithoutTexts(Reply<v1::ExplainResponse> reply) {
  return [reply = std::move(reply)](absl::StatusOr<v1::ExplainResponse> answer) mutable {
    if (answer.ok() && !(answer->request_text() + answer->answer_text()).empty()) {
      answer->set_request_text("(logged, but the role viewer may not read it)");
      answer->clear_answer_text();
    }
    reply(std::move(answer));
  };
}

template <class Request>
std::string_view MethodOf() {
  constexpr std::string_view kSuffix = "Request";
  const std::string_view message = Request::descriptor()->name();
  return message.substr(0, message.size() - kSuffix.size());
}

// Handles the call here, or has the node that the caller names do it. A leaf passes most calls to its hub.
template <class Request, class Response>
void HandleOrForward(Handlers& handlers, const Caller& caller, const Request& request, Reply<Response> reply) {
  const bool here = caller.node_id.empty() || caller.node_id == handlers.node_id();
  std::string_view method = MethodOf<Request>();
  if constexpr (std::is_same_v<Request, v1::GetProviderStatusRequest>) {
    method = request.cluster() ? MethodOf<v1::ListServedModelsRequest>() : method;  // only a hub reaches all nodes
  }
  if (here && !handlers.PassesToHub(method)) {
    HandleHere(handlers, caller, request, std::move(reply));
    return;
  }
  Request sent = request;  // NOLINT(performance-unnecessary-copy-initialization): two types change it
  if constexpr (std::is_same_v<Request, v1::DrainNodeRequest> || std::is_same_v<Request, v1::UndrainNodeRequest>) {
    sent.set_node_id(request.node_id().empty() ? handlers.node_id() : request.node_id());  // not the hub
  }
  const auto send = here ? &Handlers::PassToHub : &Handlers::Forward;
  (handlers.*send)(caller, std::string(MethodOf<Request>()), sent.SerializeAsString(),
                   [reply = std::move(reply)](absl::StatusOr<std::string> bytes) mutable {
                     Response response;
                     if (!bytes.ok()) {
                       reply(bytes.status());
                     } else if (!response.ParseFromString(*bytes)) {
                       reply(Internal("the response of the other node cannot be read"));
                     } else {
                       reply(std::move(response));
                     }
                   });
}

template <class Request, class Response>
void Serve(Handlers& handlers, const Caller& caller, const Request& request, Reply<Response> reply) {
  if (caller.role.empty()) {
    HandleOrForward(handlers, caller, request, std::move(reply));
    return;
  }
  bool only_asks = false;
  if constexpr (requires { request.dry_run(); }) {
    only_asks = request.dry_run();
  }
  absl::Status status = access::Check(caller.role, MethodOf<Request>(), only_asks);
  if constexpr (std::is_same_v<Request, v1::ExplainRequest>) {
    if (!access::MayReadTexts(caller.role)) {
      reply = WithoutTexts(std::move(reply));
    }
  }
  if (!status.ok() || caller.role != access::kTeam) {
    status.ok() ? HandleOrForward(handlers, caller, request, std::move(reply)) : reply(std::move(status));
    return;
  }
  Request bounded = request;
  if (status = team::Bound(caller, &bounded); !status.ok()) {
    reply(std::move(status));
    return;
  }
  if constexpr (std::is_same_v<Request, v1::ExplainRequest>) {
    reply = team::OnlyOwn(caller, std::move(reply));
  }
  HandleOrForward(handlers, caller, bounded, std::move(reply));
}

}  // namespace aurora::admin
