// Reads model_list: which model each deployment is, what it costs, its quota, and its share of the requests.
#include <algorithm>
#include <cmath>
#include <tuple>

#include "absl/strings/str_join.h"
#include "shared/litellm/draft.h"

namespace aurora::litellm {
namespace {

// Leaves room for "PROVIDER/" in a name of 128 bytes.
constexpr size_t kModelBytesMax = 110;
constexpr Service kUnknownService = {"", provider::Type::kOpenAi, "", "", Join::kOperation, "", true};

// Removes the prefixes by which LiteLLM selects an API of the service.
void RemoveApiPrefix(Deployment& d) {
  using provider::Type;
  constexpr std::pair<Type, std::string_view> kPrefixes[] = {
      {Type::kBedrock, "converse/"},  {Type::kBedrock, "invoke/"},  {Type::kBedrock, "converse_like/"},
      {Type::kOpenAi, "responses/"},  {Type::kAzure, "responses/"}, {Type::kAzure, "o_series/"},
      {Type::kAzure, "gpt5_series/"}, {Type::kCohere, "v1/"},       {Type::kCohere, "v2/"}};
  for (const auto& [type, prefix] : kPrefixes) {
    if (d.service->type == type && d.model.starts_with(prefix)) {
      d.model.erase(0, prefix.size());
      if (prefix != "converse/" && prefix != "v2/") {
        d.params["model"].Say(Severity::kChanged, "loses " + std::string(prefix) +
                                                      ": Aurora selects the API from the model's capabilities");
      }
    }
  }
}

// Splits "azure/my-deployment" into the service and the model. False: the deployment has been skipped.
bool ReadService(const std::string& text, Deployment& d) {
  const size_t slash = text.find('/');
  const std::string written = slash == std::string::npos ? "" : text.substr(0, slash);
  // "anthropic/*" with the model "*" passes the requested name on, with its prefix.
  const std::string requested = text == "*" && d.group.ends_with("/*") ? d.group.substr(0, d.group.size() - 2) : "";
  const std::string prefix =
      d.Param("custom_llm_provider").Text().value_or(FindService(requested) != nullptr ? requested : written);
  d.model = !prefix.empty() && prefix == written ? text.substr(slash + 1) : text;
  d.service = prefix.empty() ? &GuessService(text) : FindService(prefix);
  if (d.service == nullptr) {
    const bool has_base = d.Param("api_base").present() || d.Param("base_url").present();
    d.params["model"].Say(Severity::kChanged,
                          has_base ? "is imported as an OpenAI-compatible server: no provider type here is " + prefix
                                   : "is not imported: no provider type here is " + prefix +
                                         "; with an api_base it would be imported as an OpenAI-compatible server");
    if (!has_base) {
      d.entry.Skip(Severity::kChanged, "is not imported: its provider is unknown");
      return false;
    }
    d.service = &kUnknownService;
  }
  if (!d.service->difference.empty()) {
    d.params["model"].Say(Severity::kChanged, std::string(d.service->difference));
  }
  RemoveApiPrefix(d);
  if (d.service->type == provider::Type::kFireworks && !d.model.starts_with("accounts/")) {
    d.model.insert(0, "accounts/fireworks/models/");
  }
  return true;
}

void ReadFacts(Deployment& d) {
  const Node info = d.entry["model_info"];
  for (const auto& [theirs, ours] :
       {std::pair{"max_input_tokens", "context_window"}, {"max_output_tokens", "max_output_tokens"}}) {
    if (const std::optional<double> tokens = info[theirs].Number(); tokens >= 1.0) {
      d.facts[ours] = static_cast<int64_t>(std::min(*tokens, 1e12));
    }
  }
  if (const std::optional<std::string> base = d.ParamOrInfo("base_model").Text(); base.has_value()) {
    const size_t slash = base->find('/');
    d.facts["base_model"] = FindService(base->substr(0, slash)) == nullptr ? *base : base->substr(slash + 1);
  }
  info["id"].Skip(Severity::kInfo, "is not imported: clients request one deployment as PROVIDER/MODEL");
}

void ReadShares(Deployment& d) {
  d.order = d.params["order"].Number();
  for (const std::string_view name : {"weight", "rpm", "tpm"}) {
    const Node node = d.params[name].present() || name == "weight" ? d.params[name] : d.entry[name];
    if (const std::optional<double> share = node.Number(); share.has_value()) {
      d.shares[name] = std::max(*share, 0.0);
    }
  }
}

void ReadCapacity(Deployment& d) {
  constexpr std::tuple<const char*, const char*, double> kQuotas[] = {
      {"rpm", "requests_per_minute", 1e12},
      {"tpm", "tokens_per_minute", 1e12},
      {"max_parallel_requests", "concurrent_requests", 1e6}};
  for (const auto& [theirs, ours, max] : kQuotas) {
    const Node node =
        d.params[theirs].present() || !d.entry[theirs].present() ? d.ParamOrInfo(theirs) : d.entry[theirs];
    if (const std::optional<double> quota = node.Number(); quota.has_value() && *quota >= 1) {
      d.capacity[ours] = static_cast<int64_t>(std::min(*quota, max));
      node.Say(Severity::kChanged,
               "becomes a Capacity that all nodes share, and requests beyond it wait; remove it there if it is not "
               "the provider's quota");
    } else if (quota.has_value()) {
      node.Say(Severity::kProtection, "is not imported as a Capacity: a quota is at least 1");
    }
  }
}

// A target's timeout also covers streams, so it is at least theirs.
void ReadTimeout(Deployment& d, const Router& router) {
  const Node node = d.params["timeout"].present() ? d.params["timeout"] : d.params["request_timeout"];
  const int64_t own = MillisOf(node, kTimeoutMaxMs);
  const int64_t own_stream = MillisOf(d.params["stream_timeout"], kTimeoutMaxMs);
  const int64_t stream = own_stream > 0 ? own_stream : router.stream_timeout_ms;
  const int64_t other = own > 0 ? own : router.timeout_ms;
  d.timeout_ms = other == 0 ? 0 : std::max(other, stream);
  d.own_timeout = own > 0;
  d.stream_timeout_ms = stream;
  if (stream > 0 && !d.routed) {
    d.params["stream_timeout"].Say(
        Severity::kChanged, "does not apply to this pattern: only the target of an alias has a first_token_timeout_ms");
  } else if (other > 0 && stream > other) {
    d.params["stream_timeout"].Say(Severity::kChanged, "also applies to other requests, whose timeout is shorter");
  }
}

// Why the entry cannot be imported; "" = it can.
std::string WhyNotImported(const Deployment& d, const std::string& model) {
  if (d.group.empty() || model.empty() || model.starts_with(kVariablePrefix)) {
    return "it has no model_name, or no litellm_params.model";
  }
  for (const Node& param : d.params.Members()) {
    if (param.name().starts_with("mock_") && param.present() && param.Bool() != false) {
      return "with " + param.name() +
             " LiteLLM calls no provider, but Aurora would call and pay it; use aurora-demo-provider for tests";
    }
  }
  if (IsBlocked(d.entry["model_info"])) {
    return "it is blocked";
  }
  if (d.params["litellm_credential_name"].present() && !d.credential.present()) {  // its address may be a private one
    return "credential_list lacks its litellm_credential_name; write the address and key into its litellm_params";
  }
  return d.group.find('*') != std::string::npos || IsName(d.group)
             ? ""
             : "a model_name has 1 to 128 of A-Z a-z 0-9 . _ : / @ + -; rename it here and in its clients";
}

bool HasValidModel(const Deployment& d) {
  const std::string_view name = std::string_view(d.model).substr(d.model.starts_with('@') ? 1 : 0);
  if (d.wildcard || (IsName(name) && name.size() <= kModelBytesMax)) {
    return true;
  }
  d.entry.Skip(Severity::kChanged,
               "is not imported: a model has 1 to 110 of A-Z a-z 0-9 . _ : / @ + -; register it "
               "under such a name with a Model document and upstream_id");
  return false;
}

void AddDeployment(Deployment d, const std::string& model, Draft& draft) {
  if (!ReadService(model, d)) {
    return;
  }
  const bool many_models = d.model.find('*') != std::string::npos;
  d.routed = IsPattern(d.group) ? !many_models || IsPattern(d.model) : !many_models && IsName(d.group);
  d.wildcard = many_models || !d.routed;
  if (!ReadEndpoint(d, draft) || !HasValidModel(d)) {
    return;
  }
  NoteIfUnserved(d, draft);
  ReadTimeout(d, draft.router);
  d.resilience = draft.router.resilience;
  ReadResilience([&d](std::string_view name) { return d.params[name]; }, d.resilience);
  for (const Node& name : d.entry["model_info"]["access_groups"].Elements()) {
    draft.access_groups[name.Text().value_or("")].insert(d.group);
  }
  ReadCapacity(d);
  if (!d.wildcard) {  // a wildcard has no single model, so these stay unread
    ReadPrice(d);
    ReadFacts(d);
  }
  if (d.routed) {
    ReadDefaults(d);
    ReadShares(d);
    (IsPattern(d.group) ? draft.patterns : draft.groups)[d.group].push_back(draft.deployments.size());
  }
  draft.deployments.push_back(std::move(d));
}

// With "*" LiteLLM calls whichever service a request names, with the key in that service's variable.
void AddEveryService(Deployment d, Draft& draft) {
  std::set<std::string_view> keys;
  std::vector<std::string> prefixes;
  for (const Service& service : AllServices()) {
    const bool reachable = !service.needs_base || draft.variables.IsSet(service.base);
    if (draft.variables.IsSet(service.key) && reachable && keys.insert(service.key).second) {
      prefixes.emplace_back(service.prefix);
    }
  }
  const std::string found = prefixes.empty() ? "none is, so only openai is imported" : absl::StrJoin(prefixes, ", ");
  d.params["model"].Say(Severity::kChanged,
                        "stands for every service, and becomes a provider for each one whose API key "
                        "variable is set here (" +
                            found + "); add a deployment such as bedrock/* for any other");
  if (prefixes.empty()) {
    prefixes = {"openai"};
  }
  for (const std::string& prefix : prefixes) {
    d.group = prefix + "/*";
    AddDeployment(d, d.group, draft);
  }
}

void ReadDeployment(const Node& entry, const std::map<std::string, Node>& credentials, Draft& draft) {
  Deployment d;
  d.entry = entry;
  d.params = entry["litellm_params"];
  d.group = draft.variables.Text(entry["model_name"]).value_or("");
  if (const auto found = credentials.find(d.params["litellm_credential_name"].Text().value_or(""));
      found != credentials.end()) {
    d.credential = found->second;
  }
  const std::string model = draft.variables.Text(d.params["model"]).value_or("");
  if (const std::string why = WhyNotImported(d, model); !why.empty()) {
    entry.Skip(Severity::kChanged, "is not imported: " + why);
    return;
  }
  const bool has_own_service = d.Param("custom_llm_provider").present() || d.Param("api_base").present() ||
                               d.Param("base_url").present() || d.Param("api_key").present();
  model == "*" && d.group == "*" && !has_own_service ? AddEveryService(d, draft) : AddDeployment(d, model, draft);
}

void ReportAccessGroups(const Draft& draft) {
  std::set<std::string> reported;
  for (const Deployment& d : draft.deployments) {
    for (const Node& node : d.entry["model_info"]["access_groups"].Elements()) {
      const std::string name = node.Text().value_or("");
      if (draft.access_groups.contains(name) && reported.insert(name).second) {
        node.Say(Severity::kChanged,
                 "is replaced by its models in the keys of this import; give later keys these allowed_models: " +
                     absl::StrJoin(draft.access_groups.at(name), ","));
      }
    }
  }
}

}  // namespace

void ReadModelList(Draft& draft) {
  std::map<std::string, Node> credentials;
  for (const Node& credential : draft.sections.List("credential_list")) {
    if (const std::optional<std::string> name = credential["credential_name"].Text(); name.has_value()) {
      credentials.emplace(*name, credential["credential_values"]);
      if (draft.source.IsFromProxy(credential)) {  // it also lists those of the files, and those that nothing uses
        credential["credential_values"].Copy();
      }
    }
  }
  for (const Node& entry : draft.sections.List("model_list")) {
    const size_t before = draft.deployments.size();
    ReadDeployment(entry, credentials, draft);
    if (!draft.source.Spend(2 * sizeof(Deployment) * (draft.deployments.size() - before))) {
      return;
    }
  }
  ReportAccessGroups(draft);
}

}  // namespace aurora::litellm
