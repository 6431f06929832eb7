// The provider of a request that creates a stored object, such as a batch or a video, by the models that it names.
#include <algorithm>
#include <memory>

#include "dataplane/base/types/aliases.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/routing/auth/access.h"

namespace aurora::admission {
namespace {

// Returns true for an alias or PROVIDER/MODEL that the provider would not know. It would accept a batch with that name,
// and fail each of its requests hours later. `earlier` are the other models of the request.
bool IsGatewayName(const model::Catalog& catalog, const model::Provider& provider, const std::string& name,
                   std::span<const AccountModel> earlier) {
  if (catalog.model_by_qualified_name.contains(provider.name + "/" + name)) {
    return false;
  }

  // An alias often has the name of a real model, to give that one a fallback.
  if (catalog.aliases.contains(name)) {
    return model::FactsOf(catalog, provider.name, name) == nullptr;
  }
  // Other providers have names such as "openai/gpt-oss-120b" themselves.
  const bool is_vendor = provider.dialect == model::Dialect::kMessages ||
                         provider.type == model::ProviderType::kAzure || provider.host == "api.openai.com";
  const size_t slash = name.find('/');
  const bool has_prefix = slash != std::string::npos && catalog.provider_by_name.contains(name.substr(0, slash));
  const bool is_for_gateway = !earlier.empty() && earlier.front().asked != earlier.front().there;
  return (has_prefix && (is_vendor || is_for_gateway)) || catalog.model_by_qualified_name.contains(name);
}

// Few self-hosted servers store anything. Mistral has no videos, and an API of its own for batches.
bool MayLackRoute(const model::Provider& provider, const routes::RouteInfo& route) {
  const bool is_for_batch = route.endpoint == model::Endpoint::kFiles || route.endpoint == model::Endpoint::kBatches;
  if (provider.type == model::ProviderType::kMistral) {
    return is_for_batch || route.path == "/v1/videos";
  }
  return provider.self_hosted();
}

}  // namespace

// The regular targets that chat would have for this name, if their providers have the route.
Rejected Admission::FindAccountTargets(const AccountCall& call, std::string_view name,
                                       std::vector<AccountTarget>& targets) const {
  routes::RouteInfo route_of_client = call.route;
  route_of_client.dialect = call.dialect;
  ModelCall by_model{.model = name, .route = &route_of_client, .conversation = {}, .dialect = call.dialect};
  routing::Route route;
  const auto record = std::make_unique<model::UsageRecord>(call.record);
  if (Rejected rejected = RouteByModel(by_model, route, *record)) {
    return rejected;
  }

  for (uint32_t i = 0; i < route.count && route.RoleAt(i) == model::TargetRole::kRegular; ++i) {
    const routing::Candidate& target = route.candidates[i];
    targets.push_back({target.provider,
                       {.asked = std::string(name),
                        .listed = std::string(routing::ModelName(catalog(), target, by_model.model)),
                        .there = std::string(routing::UpstreamName(catalog(), target, by_model.model)),
                        .by_alias = route.alias != nullptr}});
  }
  // There is no fallback from the provider that is chosen.
  std::stable_partition(targets.begin(), targets.end(), [&](const AccountTarget& target) {
    return !MayLackRoute(catalog().providers[target.provider], call.route);
  });
  return std::nullopt;
}

Rejected Admission::AddAccountModel(const AccountCall& call, uint32_t provider, const std::string& name,
                                    std::vector<AccountModel>& models) const {
  const model::Provider& account = catalog().providers[provider];
  std::vector<AccountTarget> targets;
  const Rejected unrouted = FindAccountTargets(call, name, targets);

  // The pattern "*" is for names that mean nothing else, and leads to models for chat.
  const model::Alias* const alias = model::FindAlias(catalog(), name);
  const bool is_own =
      alias != nullptr && alias->name == "*" && model::FactsOf(catalog(), account.name, name) != nullptr;
  if (const auto target = std::ranges::find(targets, provider, &AccountTarget::provider);
      target != targets.end() && !is_own) {
    models.push_back(std::move(target->model));
    return std::nullopt;
  }

  if (IsGatewayName(catalog(), account, name, models)) {
    const std::string_view message = environment_.arena->Join(
        {"The model '", name, "' has no target at the provider '", account.name,
         "', which must serve all of this request. Use models of one provider, and files that it stores."});
    return unrouted ? unrouted : ClientError(400, "invalid_value", message, "model");
  }
  models.push_back({name, std::string(ListedName(account, name)), name});
  return CheckModel(account, name);
}

// Whether a request of this key for the alias could now run this model at `call.holder`.
bool Admission::AliasLeadsTo(const AccountCall& call, std::string_view alias, std::string_view model) const {
  const auto is_model = [&](const AccountTarget& target) {
    return catalog().providers[target.provider].name == call.holder && target.model.listed == model;
  };
  std::vector<AccountTarget> targets;
  return policy::MayUse(key(), catalog(), {call.holder, model, alias}) && !FindAccountTargets(call, alias, targets) &&
         std::ranges::any_of(targets, is_model);
}

// Returns an alias through which the key can run this model at `call.holder`. "": there is none.
std::string_view Admission::AllowedAliasOf(const AccountCall& call, std::string_view model) const {
  for (const auto& [name, alias] : catalog().aliases) {
    if (AliasLeadsTo(call, name, model)) {
      return name;
    }
  }
  return {};
}

Rejected Admission::AddRecordedModel(const AccountCall& call, const std::string& name, std::string_view alias,
                                     std::vector<AccountModel>& models) const {
  const bool is_file = call.route.endpoint == model::Endpoint::kBatches;
  const std::string_view asked = alias.empty() ? std::string_view(name) : alias;
  std::string_view why = policy::WhyNot(key(), catalog(), {call.holder, name, alias});

  // The object has the model that the alias meant when it was created. Today the alias may allow only other ones.
  if (why.empty() && !alias.empty() && !AliasLeadsTo(call, alias, name)) {
    const bool is_allowed = policy::MayUse(key(), catalog(), {call.holder, name, ""});
    why = is_allowed ? "" : "that alias no longer leads to the model which it meant at the upload";
    alias = {};
  }

  if (!why.empty()) {
    // A colleague may have named the model in another way.
    alias = AllowedAliasOf(call, name);
    if (alias.empty()) {
      return Forbidden("model_not_allowed",
                       environment_.arena->Join({"This API key may not use the model '", asked, "' of this ",
                                                 is_file ? "file" : "video", ": ", why, "."}),
                       is_file ? "input_file_id" : "video");
    }
  }
  models.push_back({alias.empty() ? name : std::string(alias), name, name, !alias.empty()});
  return std::nullopt;
}

Rejected Admission::ChooseAccount(const AccountCall& call, std::span<const std::string> names,
                                  std::vector<AccountModel>& models) {
  routing::Route accounts;
  const bool has_accounts = !FindProviders(call.dialect, /*several=*/true, accounts, call.holder);
  const uint32_t first = accounts.candidates[0].provider;
  std::vector<uint32_t> providers;
  if (has_accounts && (pinned_ != routing::kNoModel || catalog().providers[first].name == call.holder)) {
    providers = {first};
  } else {
    std::vector<AccountTarget> targets;
    const Rejected unrouted = FindAccountTargets(call, names.front(), targets);
    const bool is_qualified = catalog().provider_by_name.contains(names.front().substr(0, names.front().find('/')));
    const bool is_for_gateway = is_qualified || catalog().aliases.contains(names.front());
    if (call.names_object && !is_for_gateway) {
      return std::nullopt;  // Any account may store the object.
    }
    for (const AccountTarget& target : targets) {
      providers.push_back(target.provider);
    }

    // The only account may have models that it does not list.
    const bool is_denied = unrouted && unrouted->error.status == 403;
    if (targets.empty() && has_accounts && accounts.count == 1 && !(is_denied && is_qualified)) {
      providers = {first};
    } else if (unrouted && (is_denied || is_for_gateway)) {
      return unrouted;
    }
  }

  Rejected first_error;
  for (const uint32_t provider : providers) {
    Rejected rejected;
    for (size_t i = 0; i < names.size() && !rejected; ++i) {
      rejected = AddAccountModel(call, provider, names[i], models);
    }
    if (!rejected) {
      pinned_ = provider;
      return std::nullopt;
    }
    models.clear();
    first_error = first_error ? first_error : rejected;
  }
  return first_error;
}

void Admission::PreferType(model::ProviderType type) {
  for (uint32_t i = 0; i < catalog().providers.size() && pinned_ == routing::kNoModel; ++i) {
    const model::Provider& provider = catalog().providers[i];
    if (provider.type == type && !provider.client_credential &&
        policy::ProviderAllowed(key(), catalog(), provider.name)) {
      pinned_ = i;
    }
  }
}

}  // namespace aurora::admission
