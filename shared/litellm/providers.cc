// Writes a provider for each address, credential and retry policy, with the quotas and facts of its models.
// Always: no deployment gets a setting of another one. Deployments that disagree about a model get separate providers.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "shared/catalog/catalog.h"
#include "shared/litellm/draft.h"
#include "shared/litellm/earlier.h"

namespace aurora::litellm {
namespace {

// The defaults and bounds of a ProviderSpec.
constexpr int64_t kFirstByteMs = 600'000;
constexpr int64_t kTotalMs = 1'800'000;
constexpr int64_t kRetriesDefault = 2;
constexpr int64_t kRetriesMax = 10;

struct Connection {
  std::string name;
  std::vector<size_t> deployments = {};
};

class ProviderWriter {
 public:
  explicit ProviderWriter(Draft& draft) : draft_(draft), attempts_(draft.deployments.size(), 1) {
    for (const Route& route : draft.routes) {
      Consider(route);
    }
  }

  void Write() {
    // "openai/*" first: its provider gets the name that clients use already.
    for (const bool first : {true, false}) {
      for (size_t i = 0; i < draft_.deployments.size(); ++i) {
        if (draft_.deployments[i].group.ends_with("/*") == first) {
          Assign(i);
        }
      }
    }
    // Clients see LiteLLM's names, which are aliases unless the provider has just that name.
    for (const Route& route : draft_.routes) {
      if (IsServedByProvider(route, draft_)) {
        listed_[route.name.substr(0, route.name.find('/'))].insert(route.name);
      }
    }
    for (const Connection& connection : connections_) {
      if (!connection.deployments.empty()) {
        draft_.Add("Provider", connection.name, SpecOf(connection));
        AskIfSelfHosted(connection);
      }
    }
    std::set<std::string> described;
    for (const Deployment& d : draft_.deployments) {
      if ((!d.wildcard || !d.capacity.empty()) && described.insert(d.target).second) {
        Describe(d);
      }
    }
  }

 private:
  void Consider(const Route& route) {
    const size_t attempts = route.targets.size() + route.class_fallbacks.size();
    for (const Target& target : route.targets) {
      attempts_[target.deployment] = std::max(attempts_[target.deployment], attempts);
    }
    const Deployment& first = draft_.deployments[route.targets.front().deployment];
    if (attempts > 1 || !first.defaults.empty() || first.own_timeout || first.stream_timeout_ms > 0 ||
        first.group != route.name) {
      needs_alias_.insert(route.name);
    }
  }

  static std::string IdentityOf(const Deployment& d) {
    Json parts = Json::array({d.endpoint, d.resilience, d.key_file, d.wildcard && d.own_timeout ? d.timeout_ms : 0});
    if (d.wildcard && !d.capacity.empty()) {  // its quota covers the whole provider
      parts.push_back(Json::array({d.model, d.capacity}));
    }
    for (const KeyPart& part : d.key) {
      parts.push_back(part.text);
    }
    for (const auto& [name, value] : d.headers) {
      parts.push_back(Json::array({name, value.text}));
    }
    return Dump(parts);
  }

  std::string NewName(const Deployment& d) {
    const bool own_name = d.group == std::string(d.service->prefix) + "/*" || !d.service->url.empty();
    std::string stem(own_name && !d.service->prefix.empty() ? d.service->prefix
                                                            : provider::InfoOf(d.service->type).name);

    // The aliases of an earlier import may remain, so a stored provider never gets another address.
    while (true) {
      const int number = ++named_[stem];
      std::string name = number == 1 ? stem : stem + "-" + std::to_string(number);
      if (draft_.earlier == nullptr || !draft_.earlier->HasOtherAddress(name, d.endpoint)) {
        return name;
      }
    }
  }

  // An alias cannot have the name of one of its targets, and would hide the model from the other aliases.
  size_t ConnectionFor(const Deployment& d, const std::string& identity) {
    std::vector<size_t>& candidates = of_identity_[identity];
    size_t& next = next_candidate_[identity + '\n' + d.model];
    for (;; ++next) {
      if (next == candidates.size()) {
        candidates.push_back(connections_.size());
        connections_.push_back({NewName(d)});
      }
      const std::string target = connections_[candidates[next]].name + "/" + d.model;
      const bool hidden = needs_alias_.contains(target) || (target != d.group && draft_.groups.contains(target));
      if (d.wildcard || !hidden) {
        return candidates[d.wildcard ? next : next++];
      }
    }
  }

  void Assign(size_t index) {
    Deployment& d = draft_.deployments[index];
    const std::string identity = IdentityOf(d);
    // A request tries a model of a provider only once, so a model that a group has twice needs two providers.
    const std::string model = identity + Dump(Json::array({d.model, d.price, d.facts, d.capacity}));
    const bool repeated = !in_group_.insert(model + d.group).second;
    if (repeated || !of_model_.contains(model)) {
      of_model_[model] = ConnectionFor(d, identity);
    }
    Connection& connection = connections_[of_model_[model]];
    connection.deployments.push_back(index);
    d.target = connection.name + "/" + d.model;
    if (!d.routed) {
      listed_[connection.name].insert(connection.name + "/*");
      d.entry["model_name"].Say(
          d.model == "*" ? Severity::kChanged : Severity::kProtection,
          "has no alias, because a * may only end both names: clients can request every model of the "
          "provider, as " +
              connection.name + "/MODEL; restrict keys with allowed_models");
    }
  }

  // "IMPORTED_OPENAI_2_1A2B3C4D_KEY", which has neither the form of a provider's variable nor that of a setting. The
  // digits are a hash of the address, so that the imports of two files do not share a variable between two servers.
  std::string KeyReference(const Connection& connection, const Deployment& d) {
    if (d.key.empty()) {
      return d.key_file.empty() ? "" : "file:" + d.key_file;
    }
    const std::string url = d.endpoint.value("base_url", "");
    std::string stem = absl::AsciiStrToUpper("IMPORTED_" + connection.name + (url.empty() ? "" : "_" + ShortHash(url)));
    std::replace(stem.begin(), stem.end(), '-', '_');
    stem += "_KEY";
    std::string out = "env";
    for (const KeyPart& part : d.key) {
      out.append(":").append(draft_.variables.SecretVariable(part.text, part.node, stem + part.suffix));
    }
    return out;
  }

  // Any header may be a credential, so no value is written out.
  Json HeadersOf(const Deployment& d) {
    Json headers = Json::array();
    for (const auto& [name, value] : d.headers) {
      const std::string stem = "IMPORTED_HEADER_" + absl::AsciiStrToUpper(ShortHash(Dump(d.endpoint) + name));
      const std::string variable = draft_.variables.SecretVariable(value.text, value.node, stem);
      headers.push_back(Json::object({{"name", name}, {"value", "env:" + variable}}));
    }
    return headers;
  }

  // Aurora counts fallbacks as retries, and LiteLLM does not.
  Json ResilienceOf(const Connection& connection) const {
    Json resilience = draft_.deployments[connection.deployments.front()].resilience;
    for (const size_t index : connection.deployments) {
      const int64_t needed = std::min(static_cast<int64_t>(attempts_[index]) - 1, kRetriesMax);
      if (needed > std::max<int64_t>(resilience.value("max_retries", kRetriesDefault), 0)) {
        resilience["max_retries"] = needed;
        draft_.deployments[index].entry.Say(
            Severity::kInfo, "gets a provider with a higher max_retries, because each fallback counts as a retry");
      }
    }
    return resilience;
  }

  // Alias targets have their own timeouts. The provider's must not end any of them earlier.
  Json TimeoutsOf(const Connection& connection) const {
    int64_t longest = 0;
    for (const size_t index : connection.deployments) {
      const int64_t timeout = draft_.deployments[index].timeout_ms;
      longest = std::max(longest,
                         timeout > 0 ? timeout : std::max(kFirstByteMs, draft_.deployments[index].stream_timeout_ms));
    }
    Json timeouts = Json::object();
    if (longest != kFirstByteMs) {
      timeouts["first_byte_ms"] = longest;
    }
    if (longest > kFirstByteMs) {
      timeouts["idle_ms"] = longest;
      timeouts["total_ms"] = std::clamp(3 * longest, kTotalMs, kTimeoutMaxMs);
    }
    return timeouts;
  }

  Json SpecOf(const Connection& connection) {
    const Deployment& first = draft_.deployments[connection.deployments.front()];
    Json spec = first.endpoint;
    if (const std::string key = KeyReference(connection, first); !key.empty()) {
      spec["credentials"] = Json::array({Json::object({{"id", "key-1"}, {"api_key", key}})});
    }
    for (const auto& [name, value] : {std::pair{"resilience", ResilienceOf(connection)},
                                      {"timeouts", TimeoutsOf(connection)},
                                      {"headers", HeadersOf(first)}}) {
      if (!value.empty()) {
        spec[name] = value;
      }
    }
    spec["listed_models"] = listed_[connection.name];
    std::set<std::string> models;
    for (const size_t index : connection.deployments) {
      if (draft_.deployments[index].wildcard) {
        return spec;
      }
      models.insert(draft_.deployments[index].model);
    }
    spec["models"] = models;
    return spec;
  }

  // A hosted provider gets the prices of the large vendors' models by their names.
  bool IsModelOfVendor(std::string_view model) {
    return std::ranges::any_of(catalog::PlacesOf("", "openai", model), [this](const catalog::Place& place) {
      const auto [models, is_new] = models_of_service_.try_emplace(place.service);
      if (is_new) {
        const v1::CatalogSpec list = catalog::BuiltIn(place.service).value_or(v1::CatalogSpec());
        for (const v1::CatalogModel& listed : list.models()) {
          models->second.insert(listed.id());
        }
      }
      return models->second.contains(place.model);
    });
  }

  // LiteLLM counts a model without a price as free, and calls its own servers and unknown services alike "openai".
  void AskIfSelfHosted(const Connection& connection) {
    for (const size_t index : connection.deployments) {
      const Deployment& d = draft_.deployments[index];
      const bool may_be_own = d.service->type == provider::Type::kOpenAi && d.service->url.empty() &&
                              d.service->prefix != "azure_ai" && d.endpoint.contains("base_url");
      if (may_be_own && !d.wildcard && d.price.empty() && !IsModelOfVendor(d.model)) {
        d.entry.Say(Severity::kChanged,
                    "has no price, and the import cannot tell whether its server is your own; if "
                    "so, set self_hosted: true on the provider " +
                        connection.name + ", or its requests are charged an estimate");
        return;
      }
    }
  }

  void Describe(const Deployment& d) {
    if (!d.facts.empty()) {
      draft_.Add("Model", d.target, d.facts);
    }
    if (!d.capacity.empty()) {
      const std::string provider = d.target.substr(0, d.target.find('/'));
      Json spec = Json::object({{"models", Json::array({d.wildcard ? provider + "/*" : d.target})}});
      spec.update(d.capacity);
      std::string name = Slug(d.wildcard ? provider : d.target);
      if (!capacity_names_.insert(name).second) {
        name += "-" + ShortHash(d.target);
      }
      draft_.Add("Capacity", std::move(name), std::move(spec));
    }
  }

  Draft& draft_;
  std::vector<size_t> attempts_;  // by deployment: of the longest route that has it
  std::set<std::string> needs_alias_;
  std::vector<Connection> connections_;
  std::map<std::string, int> named_;
  std::map<std::string, std::vector<size_t>> of_identity_;
  std::map<std::string, size_t> next_candidate_;  // the first of its identity that may not have the model yet
  std::map<std::string, size_t> of_model_;
  std::set<std::string> in_group_;
  std::map<std::string, std::set<std::string>> listed_;  // by provider
  std::set<std::string> capacity_names_;
  std::map<std::string, std::set<std::string>> models_of_service_;  // in the model catalog
};

}  // namespace

void WriteProviders(Draft& draft) {
  ProviderWriter(draft).Write();
}

}  // namespace aurora::litellm
