#include "controlplane/admin/handlers/access/serve.h"

#include <memory>
#include <string>

namespace aurora::admin {
namespace {

using google::protobuf::DynamicCastToGenerated;

// A team learns only about its own requests. A viewer learns that texts were kept, not what they are.
Reply<AnyResponse> RestrictExplanation(const Caller& caller, Reply<AnyResponse> reply) {
  return [caller, reply = std::move(reply)](absl::StatusOr<AnyResponse> response) mutable {
    if (response.ok()) {
      auto& explained = ResponseAs<v1::ExplainResponse>(*response);
      if (!access::MayReadTexts(caller.role) && !(explained.request_text() + explained.answer_text()).empty()) {
        explained.set_request_text("(logged, but the role viewer may not read it)");
        explained.clear_answer_text();
      }
      if (absl::Status own = team::CheckOwn(caller, explained); !own.ok()) {
        response = std::move(own);
      }
    }
    reply(std::move(response));
  };
}

// A request that names no node means this one, not the one that it is sent to.
template <class Request>
void NameThisNode(const Handlers& handlers, AnyMessage* message) {
  if (Request* request = DynamicCastToGenerated<Request>(message); request != nullptr && request->node_id().empty()) {
    request->set_node_id(handlers.node_id());
  }
}

std::unique_ptr<AnyMessage> CopyOfMessage(const AnyMessage& message) {
  std::unique_ptr<AnyMessage> copy(message.New());
  copy->CopyFrom(message);
  return copy;
}

// Handles the call here, or has the node that the caller names do it. A leaf passes most calls to its hub.
void HandleOrForward(Handlers& handlers, const Caller& caller, const AnyMessage& request, Reply<AnyResponse> reply) {
  const AdminMethod& method = MethodOf(request);
  const bool here = caller.node_id.empty() || caller.node_id == handlers.node_id();
  const auto* const status = DynamicCastToGenerated<v1::GetProviderStatusRequest>(&request);
  const bool of_all_nodes = status != nullptr && status->cluster();  // only a hub reaches them
  if (here && !handlers.PassesToHub(of_all_nodes ? "ListServedModels" : method.name)) {
    method.handle(handlers, caller, request, std::move(reply));
    return;
  }
  const std::unique_ptr<AnyMessage> sent = CopyOfMessage(request);
  NameThisNode<v1::DrainNodeRequest>(handlers, sent.get());
  NameThisNode<v1::UndrainNodeRequest>(handlers, sent.get());
  NameThisNode<v1::CordonNodeRequest>(handlers, sent.get());
  NameThisNode<v1::UncordonNodeRequest>(handlers, sent.get());
  const auto send = here ? &Handlers::PassToHub : &Handlers::Forward;
  (handlers.*send)(caller, std::string(method.name), sent->SerializeAsString(),
                   [&method, reply = std::move(reply)](const absl::StatusOr<std::string>& bytes) mutable {
                     AnyResponse response(method.response->New());
                     if (!bytes.ok()) {
                       reply(bytes.status());
                     } else if (!response->ParseFromString(*bytes)) {
                       reply(Internal("the response of the other node cannot be read"));
                     } else {
                       reply(std::move(response));
                     }
                   });
}

}  // namespace

void ServeAny(Handlers& handlers, const Caller& caller, const AnyMessage& request, Reply<AnyResponse> reply) {
  if (caller.role.empty()) {
    HandleOrForward(handlers, caller, request, std::move(reply));
    return;
  }
  const AdminMethod& method = MethodOf(request);
  absl::Status status = access::Check(caller.role, method.name, method.is_dry_run(request));
  std::unique_ptr<AnyMessage> bounded;
  if (status.ok() && caller.role == access::kTeam) {
    bounded = CopyOfMessage(request);
    status = method.bound_to_team(caller, bounded.get());
  }
  if (!status.ok()) {
    reply(std::move(status));
    return;
  }
  if (request.GetDescriptor() == v1::ExplainRequest::descriptor()) {
    reply = RestrictExplanation(caller, std::move(reply));
  }
  HandleOrForward(handlers, caller, bounded ? *bounded : request, std::move(reply));
}

}  // namespace aurora::admin
