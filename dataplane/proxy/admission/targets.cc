// The providers and models that a request may be sent to.
#include <algorithm>
#include <array>
#include <string>

#include "dataplane/base/json/json.h"
#include "dataplane/base/memory/arena.h"
#include "dataplane/base/types/aliases.h"
#include "dataplane/base/types/model_path.h"
#include "dataplane/http/payload/body_format.h"
#include "dataplane/http/payload/conversation.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/admission/client_providers.h"
#include "dataplane/proxy/admission/other_models.h"
#include "dataplane/proxy/admission/trial.h"
#include "dataplane/routing/router/named.h"
#include "dataplane/routing/router/orders.h"

namespace aurora::admission {
namespace {

constexpr std::string_view kModelNotReadable = "This API key has model rules, but the request does not name its model.";
constexpr std::string_view kTooManyModels = "This API key has model rules, so a request may name at most 256 models.";

// Whether neither the key nor an override closes the whole provider to the key.
bool ProviderOpen(const model::AuthKey& key, const model::Catalog& catalog, std::string_view provider) {
  return policy::ProviderAllowed(key, catalog, provider) &&
         policy::OverridesAllow(catalog, key.user_path, {provider, "", ""});
}

// An override that closes a provider is a model rule too, because another one may open some of its models.
bool HasModelRules(const model::AuthKey& key, const model::Catalog& catalog, const routing::Route& route) {
  const auto closed = [&](const routing::Candidate& candidate) {
    return !ProviderOpen(key, catalog, catalog.providers[candidate.provider].name);
  };
  return policy::RulesNeedModel(key, catalog) ||
         std::any_of(route.candidates.begin(), route.candidates.begin() + route.count, closed);
}

Rejection Unreadable(const OtherModels& others) {
  static_assert(dialect::kJsonDepthMax == 200 && dialect::kJsonValuesMax == 1048576 && OtherModels::kNamesMax == 256);
  switch (others.exceeded) {
    case dialect::JsonLimit::kDepth:
      return ClientError(400, "json_too_deep",
                         "This API key has model rules, so the body may be nested at most 200 levels deep.");
    case dialect::JsonLimit::kValues:
      return ClientError(400, "json_too_many_values",
                         "This API key has model rules, so the body may have at most 1048576 JSON values.");
    case dialect::JsonLimit::kNone:
      break;
  }
  return Forbidden("model_not_readable",
                   others.names.size() > OtherModels::kNamesMax ? kTooManyModels : kModelNotReadable);
}

// False for stored objects and for other bodies than JSON, such as audio. Those pass the checks of all models instead.
bool RunsNamedModel(const steps::Request& request) {
  const routes::RouteInfo& rules = request.rules();
  if (rules.handling == routes::Handling::kPassthrough) {
    return llm::BeginsLikeJsonObject(request.body);
  }
  return rules.handling == routes::Handling::kRelay || rules.endpoint == model::Endpoint::kBatches;
}

bool HasSeveralProviders(const model::Catalog& catalog, std::string_view model) {
  const auto found = catalog.models_by_name.find(model);
  return found != catalog.models_by_name.end() && found->second.size() > 1;
}

}  // namespace

uint64_t ConversationOf(std::string_view body, const model::AuthKey& key, const model::UsageRecord& record) {
  return llm::ConversationOf(body, health::PersonIn(record.user_path.view(), key), record.session.view());
}

Rejected Admission::PinProvider(std::string_view name) {
  const auto found = catalog().provider_by_name.find(name);
  if (found == catalog().provider_by_name.end()) {
    return ClientError(
        400, "provider_not_found",
        environment_.arena->Join({"x-aurora-provider: there is no provider '", name.substr(0, 64), "'."}));
  }
  pinned_ = found->second;
  return std::nullopt;
}

Rejected Admission::RouteByModel(ModelCall& call, routing::Route& route, model::UsageRecord& record) const {
  if (call.model.empty()) {
    return RouteWithoutModel(call, route);
  }
  routing::Question question{call.model, call.route, &key(), environment_.now};
  question.unix_us = environment_.unix_us;
  question.stream = call.stream;
  question.requester = {.caller = health::CallerOf(key(), record.user_path.view()),
                        .cached = call.conversation.size() >= llm::kCachedBytesMin,
                        .bytes = static_cast<uint32_t>(call.conversation.size())};
  const routing::RequestTraits traits{record.user_path.view(), record.tags.all(), call.input_tokens};
  question.traits = &traits;
  const bool has_aliases = !catalog().aliases.empty() || !catalog().alias_patterns.empty();
  const model::Alias* const alias = has_aliases ? model::FindAlias(catalog(), call.model) : nullptr;
  question.alias = alias;
  if (alias != nullptr || (question.requester.cached && HasSeveralProviders(catalog(), call.model))) {
    question.requester.conversation = ConversationOf(call.conversation, key(), record);
    question.requester.cached = question.requester.cached && question.requester.conversation != 0;
  }
  call.expanded = routing::ResolveInAnyCase(catalog(), question, *environment_.health, route);
  call.model = question.asked;
  record.requested_model = call.model;
  record.by_alias = route.alias != nullptr;
  if (environment_.trial != nullptr) [[unlikely]] {
    environment_.trial->NoteResolved(catalog(), call.model, route);
  }
  if (route.error != routing::RouteError::kNone) {
    return RouteError(call, route, record);
  }
  if (catalog().has_client_credentials) [[unlikely]] {
    if (Rejected rejected = SelectClientProvider(catalog(), {client_credential_, call.route->dialect, pinned_}, route,
                                                 *environment_.arena)) {
      return rejected;
    }
    if (environment_.trial != nullptr) {
      environment_.trial->NoteRemoved(route, Removal::kClientCredential);
    }
  }
  return catalog().guards == nullptr ? std::nullopt : ObeyFallbackSwitch(question, route);
}

Rejected Admission::ObeyFallbackSwitch(const routing::Question& question, routing::Route& route) const {
  const auto falls_back = [this](std::string_view provider, std::string_view model) {
    steps::Request target;
    target.key = &key();
    target.provider = provider;
    target.model_there = model;
    return environment_.steps == nullptr || WorkflowOf(target).fallback;
  };
  routing::DropLaterOrders(catalog(), question, *environment_.health, falls_back, route);
  if (environment_.trial != nullptr) [[unlikely]] {
    environment_.trial->NoteRemoved(route, Removal::kNoFallback);
  }
  if (route.count > 0) {
    return std::nullopt;
  }
  return ClientError(404, "model_not_found",
                     environment_.arena->Join({"The first target of the alias '", question.asked,
                                               "' is disabled or does not exist, and the workflow of this request has "
                                               "fallback: false."}),
                     "model");
}

// Neither the key's rules nor the provider's path may need a model.
Rejected Admission::RouteWithoutModel(const ModelCall& call, routing::Route& route) const {
  const bool google = call.route->relayed_by == routes::RelayedBy::kGoogle;
  if (Rejected rejected = FindProviders(google ? model::Dialect::kVertex : call.dialect, false, route)) {
    return rejected;
  }
  const model::Provider& provider = catalog().providers[route.candidates[0].provider];
  if (!ProviderOpen(key(), catalog(), provider.name) || policy::RulesNeedModel(key(), catalog())) {
    return Forbidden("model_not_readable", kModelNotReadable, "model");
  }
  if (provider::InfoOf(provider.type).deployments && call.route->dialect != model::Dialect::kResponses) {
    return ClientError(400, "missing_model",
                       environment_.arena->Join({"Provider '", provider.name, "' needs a model for this."}), "model");
  }
  return std::nullopt;
}

Rejection Admission::RouteError(const ModelCall& call, const routing::Route& route, model::UsageRecord& record) const {
  memory::Arena& arena = *environment_.arena;
  if (route.error == routing::RouteError::kUnsupported) {
    const model::Provider& provider = catalog().providers[route.blocking_provider];
    record.provider = provider.name;
    return ClientError(400, "unsupported_operation",
                       arena.Join({"Provider '", provider.name, "' does not serve ", call.route->path, "; ",
                                   routing::WhoServes(*call.route), "."}),
                       "model");
  }
  if (route.error == routing::RouteError::kForbidden) {
    const std::string_view selector = routing::DenyingOverride(catalog(), key(), call.model, route.alias);
    if (!selector.empty()) {
      record.rule = arena.Join({"ModelOverride ", selector});
    }
    return Forbidden("model_not_allowed",
                     arena.Join({"This API key may not use the model '", call.model,
                                 "': ", routing::WhyForbidden(catalog(), key(), call.model, route.alias), "."}),
                     "model");
  }
  return ModelNotFound(call.model, route.alias);
}

Rejection Admission::ModelNotFound(std::string_view name, const model::Alias* alias) const {
  const auto not_found = [this](std::initializer_list<std::string_view> message) {
    return ClientError(404, "model_not_found", environment_.arena->Join(message), "model");
  };
  const bool by_pattern = alias != nullptr && alias->pattern != nullptr;
  const std::string_view regions = routing::RegionsOf(catalog(), by_pattern ? alias->pattern->name : name);
  if (!regions.empty()) {
    return not_found({"Only nodes in the region ", regions, " serve the model '", name, "', not this one."});
  }
  if (by_pattern && !alias->targets.empty()) {
    return not_found({"The alias '", alias->pattern->name, "' turns '", name, "' into '", alias->targets.front().model,
                      "', which no provider has; GET /v1/models lists the available models."});
  }
  if (alias != nullptr) {
    const std::string_view rule = alias->condition.text;
    return not_found({"The alias '", name, "' has no available target", rule.empty() ? "" : " in its ", rule,
                      ". Targets must be models, not aliases."});
  }
  std::array<std::string_view, 3> similar;
  const size_t count = routing::NearestNames(catalog(), key(), name, similar);
  if (count == 0) {
    return not_found({"There is no model '", name, "' here; GET /v1/models lists the available models."});
  }
  return not_found({"There is no model '", name, "' here. Did you mean '", similar[0], count > 1 ? "', '" : "",
                    count > 1 ? similar[1] : "", count > 2 ? "', '" : "", count > 2 ? similar[2] : "", "'?"});
}

Rejected Admission::RouteToProvider(std::string_view name, routing::Route& route, model::UsageRecord& record) const {
  const auto found = catalog().provider_by_name.find(name);
  if (found == catalog().provider_by_name.end()) {
    memory::Arena& arena = *environment_.arena;
    const std::string_view regions = routing::RegionsOf(catalog(), arena.Join({name.substr(0, 128), "/"}));
    return ClientError(404, "provider_not_found",
                       regions.empty() ? arena.Join({"There is no provider '", name.substr(0, 64), "'."})
                                       : arena.Join({"Only nodes in the region ", regions, " use the provider '", name,
                                                     "', not this one."}));
  }
  route.count = 1;
  route.alias = nullptr;
  route.error = routing::RouteError::kNone;
  route.candidates[0] = {found->second, routing::kNoModel};
  return CheckProvider(catalog().providers[found->second], record);
}

Rejected Admission::RouteToAccounts(model::Dialect dialect, bool has_id, routing::Route& route,
                                    model::UsageRecord& record, std::string_view holder) const {
  if (Rejected rejected = FindProviders(dialect, has_id, route, holder)) {
    return rejected;
  }
  return CheckProvider(catalog().providers[route.candidates[0].provider], record);
}

// A request without a model means the pinned provider, or those of the caller's protocol that the key may use.
Rejected Admission::FindProviders(model::Dialect dialect, bool several, routing::Route& route,
                                  std::string_view first) const {
  memory::Arena& arena = *environment_.arena;
  route.count = 0;
  route.alias = nullptr;
  route.error = routing::RouteError::kNone;
  // kVertex stands for both of Google's APIs. If only one provider may serve, the Gemini API comes first.
  const auto open_gemini = [this](const model::Provider& one) {
    return one.dialect == model::Dialect::kGemini && ProviderOpen(key(), catalog(), one.name);
  };
  if (dialect == model::Dialect::kVertex && !several && std::ranges::any_of(catalog().providers, open_gemini)) {
    dialect = model::Dialect::kGemini;
  }
  const auto speaks = [&](const model::Provider& one) {
    return one.dialect == provider::FamilyOf(dialect) || (dialect == model::Dialect::kVertex && open_gemini(one));
  };

  std::string_view names;
  const auto found = catalog().provider_by_name.find(first);
  const uint32_t front = found == catalog().provider_by_name.end() ? 0 : found->second;
  for (uint32_t turn = 0; turn < catalog().providers.size() && route.count < routing::kCandidatesMax; ++turn) {
    const auto i = static_cast<uint32_t>((front + turn) % catalog().providers.size());
    const model::Provider& provider = catalog().providers[i];
    if (pinned_ == routing::kNoModel ? speaks(provider) && ProviderOpen(key(), catalog(), provider.name) &&
                                           (client_credential_ || !provider.client_credential)
                                     : pinned_ == i) {
      names = names.empty() ? std::string_view(provider.name) : arena.Join({names, ", ", provider.name});
      route.candidates[route.count++] = {i, routing::kNoModel};
    }
  }
  if (route.count == 0) {
    return ClientError(400, "unsupported_operation", "No provider of this key serves this path.");
  }
  if (route.count > 1 && !several) {
    return ClientError(
        400, "provider_needed",
        arena.Join({"Several providers match; name one in the header x-aurora-provider: ", names.substr(0, 512), "."}));
  }
  const model::Dialect of_client = dialect == model::Dialect::kVertex ? model::Dialect::kGemini : dialect;
  return SelectClientProvider(catalog(), {client_credential_, of_client, pinned_}, route, arena);
}

Rejected Admission::CheckProvider(const model::Provider& provider, model::UsageRecord& record) const {
  record.provider = provider.name;
  record.provider_slot = provider.slot;
  if (policy::ProviderAllowed(key(), catalog(), provider.name)) {
    return provider.client_credential && !client_credential_ ? ClientCredentialRequired(provider, *environment_.arena)
                                                             : Rejected();
  }
  return Forbidden("provider_not_allowed",
                   environment_.arena->Join({"This API key may not use the provider '", provider.name,
                                             "': it is not in allowed_providers",
                                             catalog().team_rules.empty() ? "." : " of the key or of its team."}));
}

std::string_view Admission::ListedName(const model::Provider& provider, std::string_view model) const {
  if (model.empty()) {
    return model;
  }
  const std::string_view qualified = environment_.arena->Join({provider.name, "/", model});
  const std::string_view listed =
      catalog().model_by_qualified_name.contains(qualified) ? "" : routing::NameInOtherCase(catalog(), qualified);
  return listed.empty() ? model : listed.substr(provider.name.size() + 1);
}

Rejected Admission::CheckModel(const model::Provider& provider, std::string_view model) const {
  const std::string_view why = policy::WhyNot(key(), catalog(), {provider.name, ListedName(provider, model), ""});
  if (why.empty()) {
    return std::nullopt;
  }
  return Forbidden(
      "model_not_allowed",
      environment_.arena->Join({"This API key may not use the model '", model.substr(0, 128), "': ", why, "."}),
      "model");
}

Rejected Admission::CheckModels(const routing::Route& route, const NamedModels& models) const {
  const model::Provider& provider = catalog().providers[route.candidates[0].provider];
  const std::string_view asked = models.first();
  if (asked.empty() && models.readable && !models.required && ProviderOpen(key(), catalog(), provider.name)) {
    return std::nullopt;
  }
  if (asked.empty() ? policy::RulesNeedModel(key(), catalog())
                    : !models.readable && HasModelRules(key(), catalog(), route)) {
    return Forbidden("model_not_readable", kModelNotReadable);
  }
  if (models.as_written != models.in_body &&
      policy::ModelDenied(key(), catalog(), {provider.name, models.as_written, ""})) {
    return CheckModel(provider, models.as_written);
  }
  // If body and path name different models, the key must allow both, because the provider decides which one it uses.
  for (const std::string_view model : {models.in_path, models.in_body}) {
    if (Rejected rejected = !model.empty() || asked.empty() ? CheckModel(provider, model) : std::nullopt) {
      return rejected;
    }
  }
  return std::nullopt;
}

Rejected Admission::CheckOtherModels(const routing::Route& route, const JsonBody& body, std::string_view asked) const {
  const bool has_own_lists = key().allowed_models || !key().denied_models.empty();
  const bool may_have_rules = has_own_lists || !catalog().overrides.empty() || !catalog().team_rules.empty();
  if (!may_have_rules || !HasModelRules(key(), catalog(), route)) [[likely]] {
    return std::nullopt;
  }
  const OtherModels others = FindOtherModels(body);
  if (!others.readable) {
    return Unreadable(others);
  }
  for (const std::string_view name : others.names) {
    // Google's clients write "models/NAME", and repeat the model of the path in each request of a batch.
    const std::string_view model = name.substr(name.starts_with("models/") ? 7 : 0);
    const bool checked =
        name == asked || model == asked || std::ranges::count(body.checked, name, &AccountModel::there) > 0;
    for (uint32_t i = 0; !checked && i < route.count; ++i) {
      if (Rejected rejected = CheckModel(catalog().providers[route.candidates[i].provider], model)) {
        return rejected;
      }
    }
  }
  for (const std::string_view name : others.possible_names) {
    for (uint32_t i = 0; i < route.count; ++i) {
      const model::Provider& provider = catalog().providers[route.candidates[i].provider];
      if (policy::ModelDenied(key(), catalog(), {provider.name, name, ""})) {
        return CheckModel(provider, name);
      }
    }
  }
  if (others.possible_names.size() > OtherModels::kNamesMax && policy::DeniesModels(key(), catalog())) {
    return Forbidden("model_not_readable", kTooManyModels);
  }
  return std::nullopt;
}

Rejected Admission::CheckOtherWorkflows(const steps::Request& request, const JsonBody& body) const {
  if (environment_.steps == nullptr) {
    return std::nullopt;
  }
  const std::vector<std::string_view> guarded = environment_.steps->ModelsWithOtherGuardrails(request, *snapshot_);
  if (guarded.empty()) [[likely]] {
    return std::nullopt;
  }
  OtherModels others = FindOtherModels(body);
  // A batch's file has not passed the guardrails of its model, even if that model is known.
  others.readable = others.readable && !body.knows_batch_file && !(body.hides_model && RunsNamedModel(request));
  if (!body.second_model.empty()) {
    others.names.emplace(body.second_model);
  }
  // Google's clients repeat the name of the path in the body, and Google rejects any other.
  if (request.route->dialect == model::Dialect::kGemini) {
    std::erase_if(others.names,
                  [&request](std::string_view name) { return model::WithoutGooglePath(name) == request.model; });
  }
  const auto workflow_of = [&](std::string_view model) {
    steps::Request other = request;
    other.model_there = model;
    other.any_model = false;
    return WorkflowOf(other).id;
  };
  for (const std::string_view model : guarded) {
    const auto named = std::ranges::find_if(others.names, [&](std::string_view name) {
      const std::string_view plain = model::WithoutGooglePath(name);
      return model.empty() ? name != request.model_there && workflow_of(plain) == workflow_of("")
                           : http::EqualsIgnoreCase(plain, model) || http::EqualsIgnoreCase(name, model);
    });
    if (!others.readable || named != others.names.end()) {
      const std::string_view name = named == others.names.end() ? model : std::string_view(*named).substr(0, 128);
      return Forbidden(
          "workflow_not_enforceable",
          environment_.arena->Join({name.empty() ? "A model" : environment_.arena->Join({"The model '", name, "'"}),
                                    " has guardrails of its own, which cannot be applied to a batch or "
                                    "to a request for another model that may run it."}));
    }
  }
  return std::nullopt;
}

}  // namespace aurora::admission
