#include "controlplane/admin/handlers/access/method_table.h"

#include <algorithm>
#include <memory>
#include <type_traits>

#include "controlplane/admin/handlers/access/team.h"
#include "controlplane/admin/handlers/changes/recorder.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "shared/base/status.h"
#include "shared/protojson/valid_text.h"

namespace aurora::admin {
namespace {

// The handlers of these calls search and sort their lists themselves.
template <class Request>
constexpr bool kArrangesItself =
    std::is_same_v<Request, v1::GetUsageSummaryRequest> || std::is_same_v<Request, v1::ListLimitsRequest> ||
    std::is_same_v<Request, v1::ListKeyUsageRequest> || std::is_same_v<Request, v1::ListTeamsRequest> ||
    std::is_same_v<Request, v1::ListServedModelsRequest> || std::is_same_v<Request, v1::ListFindingsRequest> ||
    std::is_same_v<Request, v1::ListPeopleRequest> || std::is_same_v<Request, v1::ListAuthKeysRequest> ||
    std::is_same_v<Request, v1::ListUsageRequest> || std::is_same_v<Request, v1::ListFoundSecretsRequest> ||
    std::is_same_v<Request, v1::ListAccessRequest> || std::is_same_v<Request, v1::ReviewAccessRequest> ||
    std::is_same_v<Request, v1::ListRetiringModelsRequest>;

template <class Request, class Response>
class TypedMethod {
 public:
  static AdminMethod Named(std::string_view name) {
    return {name, &Request::default_instance(), &Response::default_instance(), IsDryRun, BoundToTeam, Handle, Rehearse};
  }

 private:
  static bool IsDryRun(const AnyMessage& message) {
    [[maybe_unused]] const auto& request = static_cast<const Request&>(message);
    if constexpr (requires { request.dry_run(); }) {
      return request.dry_run();
    }
    return false;
  }

  static absl::Status BoundToTeam(const Caller& caller, AnyMessage* request) {
    return team::Bound(caller, static_cast<Request*>(request));
  }

  static void Handle(Handlers& handlers, const Caller& caller, const AnyMessage& message, Reply<AnyResponse> reply) {
    const auto& request = static_cast<const Request&>(message);
    if constexpr (requires { request.sort(); } && !kArrangesItself<Request>) {
      constexpr bool kHasOwnPages = !requires(Response response) { response.has_next_page_token(); };
      const bool paged = request.page_size() != 0 || !request.page_token().empty();
      if (!request.search().empty() || !request.sort().empty() || (paged && !kHasOwnPages)) {
        const auto fetch = [&handlers, caller, request](const std::string& page_token, Reply<AnyResponse> done) {
          Request page = request;
          page.set_page_size(INT32_MAX);
          page.set_page_token(page_token);
          handlers.Handle(caller, page, Typed(std::move(done)));
        };
        ArrangePages(QueryOf(request), fetch, std::move(reply));
        return;
      }
    }
    // An undo adds to its record, and so makes its own.
    if constexpr (requires { request.options().no_history(); } && !std::is_same_v<Request, v1::UndoChangeRequest>) {
      Caller recorded = caller;
      reply = RecordChange(handlers.deps(), request.options(), recorded, std::move(reply));
      handlers.Handle(recorded, request, Typed(std::move(reply)));
    } else {
      handlers.Handle(caller, request, Typed(std::move(reply)));
    }
  }

  static void Rehearse(PolicyWriters& writers, const Caller& caller, const AnyMessage& message,
                       Reply<AnyResponse> reply) {
    if constexpr (Handles<AccessCalls, Request>) {
      writers.access.Handle(caller, static_cast<const Request&>(message), Typed(std::move(reply)));
    } else if constexpr (Handles<PolicyCalls, Request>) {
      writers.policy.Handle(caller, static_cast<const Request&>(message), Typed(std::move(reply)));
    } else {
      reply(Internal("this call cannot be planned"));
    }
  }

  static Reply<Response> Typed(Reply<AnyResponse>&& reply) {
    return [reply = std::move(reply)](absl::StatusOr<Response>&& response) mutable {
      // Not make_unique, which would instantiate a unique_ptr for each type.
      response.ok() ? reply(AnyResponse(new Response(std::move(*response)))) : reply(response.status());
    };
  }
};

}  // namespace

const AdminMethod* FindMethod(std::string_view name) {
#define AURORA_METHOD(name) TypedMethod<v1::name##Request, v1::name##Response>::Named(#name),
  static const AdminMethod kMethods[] = {AURORA_ADMIN_METHODS(AURORA_METHOD)};
#undef AURORA_METHOD
  const AdminMethod* const found = std::ranges::find(kMethods, name, &AdminMethod::name);
  return found == std::end(kMethods) ? nullptr : found;
}

const AdminMethod& MethodOf(const AnyMessage& request) {
  const std::string_view type = request.GetDescriptor()->name();
  const AdminMethod* const method = FindMethod(type.substr(0, type.rfind("Request")));
  AURORA_CHECK(method != nullptr && method->request->GetDescriptor() == request.GetDescriptor());
  return *method;
}

void HandleHere(Handlers& handlers, const Caller& caller, const AnyMessage& request, Reply<AnyResponse> reply) {
  MethodOf(request).handle(handlers, caller, request, std::move(reply));
}

void HandleEncoded(AnyHandler handle, Handlers& handlers, const Caller& caller, const AdminMethod& method,
                   const std::string& request, Reply<std::string> reply) {
  const std::unique_ptr<AnyMessage> decoded(method.request->New());
  if (!decoded->ParseFromString(request)) {
    reply(InvalidArgument("the query cannot be read"));
    return;
  }

  // The response must fit into one frame between nodes, which a long page does not.
  if (const auto* const size = decoded->GetDescriptor()->FindFieldByName("page_size")) {
    const google::protobuf::Reflection& fields = *decoded->GetReflection();
    fields.SetInt32(decoded.get(), size, std::min(fields.GetInt32(*decoded, size), kPageMax));
  }
  handle(handlers, caller, *decoded, [reply = std::move(reply)](const absl::StatusOr<AnyResponse>& response) mutable {
    if (!response.ok()) {
      reply(response.status());
      return;
    }
    protojson::MakeTextValid(**response);
    reply((*response)->SerializeAsString());
  });
}

}  // namespace aurora::admin
