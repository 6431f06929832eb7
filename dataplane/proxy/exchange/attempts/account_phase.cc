// Requests that belong to an account at a provider instead of a model: files, batches, stored answers. Their ids are
// valid only in the account that made them, so an id that one account does not know is looked for in the next.
#include <algorithm>
#include <string_view>

#include "dataplane/proxy/exchange/state.h"
#include "dataplane/routing/auth/access.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

// Whether the path goes on behind a collection: "/v1/files/{id}", but not "/v1/files".
bool NamesId(const heads::EndpointInfo& endpoint, std::string_view path) {
  return path.size() > endpoint.path.size() + (endpoint.path.back() == '/' ? 0 : 1);
}

// Whether the body refers to something that is stored at a provider.
bool RefersToAccount(std::string_view body) {
  constexpr std::string_view kMembers[] = {"\"previous_response_id\"", "\"conversation\"",     "\"file_id\"",
                                           "\"input_file_id\"",        "\"vector_store_ids\"", "\"container\""};
  return std::any_of(std::begin(kMembers), std::end(kMembers),
                     [body](std::string_view member) { return body.find(member) != std::string_view::npos; });
}

// Whether neither the key nor an override closes the whole provider to the key.
bool ProviderOpen(const model::AuthKey& key, const model::Catalog& catalog, std::string_view provider) {
  return policy::ProviderAllowed(key, provider) && policy::OverridesAllow(catalog, key.user_path, {provider, "", ""});
}

}  // namespace

void Exchange::State::RouteAccount(Outbox& out) {
  const std::string_view path = http::PathOf(request.target());
  if (!http::IsSafePath(path)) {
    Fail({400, "invalid_path", "The path must not hold dot segments or encoded slashes.", ""},
         model::Outcome::kClientError, out);
    return;
  }
  if (!FindAccounts(NamesId(*request.endpoint, path), out)) {
    return;
  }
  // The route gets its other providers back after the first one was checked.
  const routing::Route route = attempt.route;
  if (AdmitTo(route.candidates[0].provider, path, out)) {
    attempt.route = route;
    BeginSteps(out);
  }
}

// Finds the providers that a request without a model can mean: the one that x-aurora-provider names, or those of the
// caller's dialect that the key may use. Only a request with an id (`any`) may mean several. False: the request has
// been answered.
bool Exchange::State::FindAccounts(bool any, Outbox& out) {
  const model::AuthKey& key = *request.secret->key;
  const model::Dialect wanted =
      request.names_version ? model::Dialect::kAnthropic : provider::FamilyOf(request.dialect);
  routing::Route& route = attempt.route;
  route.count = 0;
  route.error = routing::RouteError::kNone;
  std::string_view names;
  for (uint32_t i = 0; i < catalog().providers.size() && route.count < routing::kCandidatesMax; ++i) {
    const model::Provider& provider = ProviderOf(i);
    if (request.named_provider == routing::kNoModel
            ? provider.dialect == wanted && ProviderOpen(key, catalog(), provider.name)
            : request.named_provider == i) {
      names = names.empty() ? std::string_view(provider.name) : Join({names, ", ", provider.name});
      route.candidates[route.count++] = {i, routing::kNoModel, 0};
    }
  }
  if (route.count == 1 || (any && route.count > 0)) {
    return true;
  }
  Fail({400, route.count > 0 ? "provider_needed" : "unsupported_operation",
        route.count > 0 ? Join({"Several providers can be meant; name one in the header x-aurora-provider: ",
                                names.substr(0, 512), "."})
                        : std::string_view("No provider of this key serves this path."),
        ""},
       model::Outcome::kClientError, out);
  return false;
}

// A request without a model: the key's rules must not need one, nor the provider's path. False: it has been answered.
bool Exchange::State::MayUseWithoutModel(uint32_t index, Outbox& out) {
  const model::Provider& provider = ProviderOf(index);
  const model::AuthKey& key = *request.secret->key;
  if (!ProviderOpen(key, catalog(), provider.name) || policy::RulesNeedModel(key, catalog())) {
    Fail({403, "model_not_readable", "This API key's rules need the model, and the request does not show it.", "model"},
         model::Outcome::kRejected, out);
    return false;
  }
  if (provider::InfoOf(provider.type).deployments && request.endpoint->dialect != model::Dialect::kResponses) {
    Fail({400, "missing_model", Join({"Provider '", provider.name, "' needs a model for this."}), "model"},
         model::Outcome::kClientError, out);
    return false;
  }
  return true;
}

// Uses one credential after the other, always in the same order: every node finds an account's files again.
void Exchange::State::PickAccount() {
  const model::Provider& provider = ProviderOf(attempt.route.candidates[attempt.current].provider);
  attempt.credential_index = provider.credentials.empty() ? int8_t{-1} : static_cast<int8_t>(attempt.account);
  attempt.resting = false;
  (void)ctx.health->TryTarget(TargetOf(attempt.current), ctx.now);  // no other target can take its place
}

// Whether the refusal may only mean that the request came to the wrong account. If so, `attempt` points at the next.
bool Exchange::State::FindNextAccount(int status) {
  if ((status != 404 && status != 400) || !request.keep.holds_memory() || attempt.provider == nullptr) {
    return false;
  }
  if (request.endpoint->objects != routes::Objects::kInPathOrBody) {
    // Another credential may belong to that account. After a 429 they are tried in the same way.
    return request.endpoint->objects == routes::Objects::kInBody && RefersToAccount(request.body()) &&
           PickNextTarget(AttemptFailure::kRateLimited);
  }
  if (!(status == 404 && NamesId(*request.endpoint, http::PathOf(request.target()))) &&
      !RefersToAccount(request.body())) {
    return false;
  }
  if (attempt.account + 1u < attempt.provider->credentials.size()) {
    ++attempt.account;
    return true;
  }
  if (attempt.current + 1 < attempt.route.count) {
    ++attempt.current;
    attempt.account = 0;
    return true;
  }
  return false;
}

}  // namespace aurora::exchange
