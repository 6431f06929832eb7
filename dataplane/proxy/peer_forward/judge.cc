#include "dataplane/proxy/peer_forward/judge.h"

#include <algorithm>

#include "dataplane/http/headers/endpoints.h"
#include "dataplane/http/headers/google_paths.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/admission/malformed.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/proxy/exchange/uploads.h"
#include "dataplane/routing/auth/authenticate.h"
#include "dataplane/routing/auth/session_token.h"
#include "shared/http/url.h"

namespace aurora::forward {
namespace {

heads::Match MatchOf(const http::Head& head, memory::Arena& arena) {
  const heads::EndpointInfo* const own = heads::MayHaveHandler(head) ? heads::FindHandlerRoute(head, arena) : nullptr;
  return own != nullptr ? heads::Match{own, "", ""} : heads::FindRoute(head, arena);
}

bool NeedsMissingProvider(const http::Head& head, const heads::Match& match, const model::Catalog& catalog,
                          const detours::Path& path) {
  const routes::RouteInfo& route = *match.endpoint;
  if (route.handling == routes::Handling::kPassthrough) {
    return match.path.starts_with("/p/" + path.names.provider + "/");
  }
  if (const http::Header* const pinned = head.Find("x-aurora-provider"); pinned != nullptr) {
    const bool names_model =
        route.handling != routes::Handling::kAccount && route.model_in != routes::ModelIn::kBodyOrDefault;
    return !names_model && pinned->value == path.names.provider;
  }

  // Files and batches name no model, and go to a provider of the client's protocol.
  const bool anthropic = !head.Value(http::HeaderId::kAnthropicVersion).empty();
  const model::Dialect family = provider::FamilyOf(anthropic ? model::Dialect::kAnthropic : route.dialect);
  return route.handling == routes::Handling::kAccount && path.dialect == family &&
         std::ranges::count(catalog.providers, family, &model::Provider::dialect) == 0;
}

// A token counts for an API key, which may be new as well.
bool NamesUnknownKey(const admission::Rejection& rejection) {
  return rejection.error.code == policy::CodeOf(policy::AuthError::kUnknown) ||
         rejection.error.code == policy::CodeOf(policy::AuthError::kTokenWithoutKey);
}

}  // namespace

std::optional<detours::Ticket> DetourOf(const http::Head& head, const exchange::Context& context) {
  const heads::Match match = MatchOf(head, *context.arena);
  if (match.endpoint == nullptr || context.snapshot == nullptr) {
    return std::nullopt;
  }

  const bool lists_models = match.endpoint->handling == routes::Handling::kModels;
  for (const auto& [provider, path] : context.detours->table().paths) {
    const bool lacks_models = lists_models && !path.names.models.empty();
    if (lacks_models || (path.missing && NeedsMissingProvider(head, match, *context.snapshot->catalog, path))) {
      return detours::Ticket{.provider = provider, .model = "", .since = context.now, .lists_models = lists_models};
    }
  }
  return std::nullopt;
}

std::optional<detours::Ticket> OffloadOf(const exchange::Context& context) {
  if (context.snapshot == nullptr ||
      context.detours->FindOffload("", "", *context.snapshot->catalog, context.now) == nullptr) {
    return std::nullopt;
  }
  return detours::Ticket{.provider = std::string(detours::kOffload), .model = "", .since = context.now};
}

Caller CallerOf(const http::Head& head, memory::Arena& arena) {
  const std::string_view path = http::PathOf(head.target);
  const heads::EndpointInfo* info = MatchOf(head, arena).endpoint;
  Caller caller;
  caller.dialect = info == nullptr ? heads::DialectOfPath(path) : info->dialect;
  caller.endpoint = info == nullptr ? model::Endpoint::kOther : info->endpoint;
  const bool calls_model = info != nullptr && info->handling == routes::Handling::kRelay;
  caller.repeatable = calls_model || head.method == http::Method::kGet;
  return caller;
}

std::optional<Caller> Judge(const http::Head& head, const exchange::Context& context, UnknownKey unknown_key) {
  const heads::Match match = MatchOf(head, *context.arena);
  if (admission::CheckRoute(head, match, *context.arena) || match.endpoint->handling == routes::Handling::kSignIn) {
    return std::nullopt;
  }
  Caller caller = CallerOf(head, *context.arena);
  if (context.admission != admission::Readiness::kOpen) {
    return context.admission == admission::Readiness::kUnsynced ? std::optional(caller) : std::nullopt;
  }
  admission::Admission admission(context);
  admission::Caller known;
  if (match.endpoint->handling == routes::Handling::kMcp) {
    known.mcp_path = http::PathOf(head.target);
    known.mcp_path.remove_suffix(known.mcp_path.ends_with('/') ? 1 : 0);
  }
  exchange::Tools& tools = *context.tools;
  admission::Rejected rejected;
  if (match.endpoint->handling == routes::Handling::kRealtime) {
    policy::ClientSecret secret;
    const std::string_view credential = policy::ExtractSocketCredential(head);
    rejected = admission.AuthenticateSocket(credential, tools.sha256, tools.jwt, known, secret);
  } else if (match.endpoint == &routes::kGoogleUpload && exchange::IsUploadPart(head)) {
    objects::UploadTicket ticket;
    rejected = exchange::AuthenticatePart(head, context, admission, known, ticket);
  } else {
    rejected = admission.Authenticate(policy::ExtractCredential(head), tools.sha256, tools.jwt, known);
  }
  if (rejected) {
    caller.key_may_be_new = unknown_key == UnknownKey::kMayBeNew && NamesUnknownKey(*rejected);
    return caller.key_may_be_new ? std::optional(caller) : std::nullopt;
  }
  if (known.by_claim || admission.key().MayHavePerson()) {
    model::UsageRecord unused;
    (void)admission.IdentifyPerson(known, head.all(), unused);  // the node that serves the request reports an error
  }
  caller.owner = admission.owner();
  caller.sha256 = admission.key_hash();
  caller.authenticated = true;
  caller.key_id = admission.key().id;
  return caller;
}

}  // namespace aurora::forward
