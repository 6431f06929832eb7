// model_list: each deployment is a target of the alias with its model_name, at the provider that its address and key
// make.
#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "shared/crypto/sha256.h"
#include "shared/litellm/draft.h"

namespace aurora::litellm {
namespace {

constexpr std::string_view kVariable = "os.environ/";

// What LiteLLM calls a provider, its type here, and the variable that LiteLLM takes the key from by itself.
struct Service {
  std::string_view prefix;
  std::string_view type;
  std::string_view key;
};
constexpr std::array kServices = {
    Service{"openai", "openai", "OPENAI_API_KEY"},
    Service{"text-completion-openai", "openai", "OPENAI_API_KEY"},
    Service{"azure", "azure", "AZURE_API_KEY"},
    Service{"anthropic", "anthropic", "ANTHROPIC_API_KEY"},
    Service{"gemini", "gemini", "GEMINI_API_KEY"},
    Service{"vertex_ai", "vertex", "GOOGLE_APPLICATION_CREDENTIALS"},
    Service{"bedrock", "bedrock", "AWS_ACCESS_KEY_ID:AWS_SECRET_ACCESS_KEY"},
    Service{"groq", "groq", "GROQ_API_KEY"},
    Service{"deepseek", "deepseek", "DEEPSEEK_API_KEY"},
    Service{"openrouter", "openrouter", "OPENROUTER_API_KEY"},
    Service{"xai", "xai", "XAI_API_KEY"},
    Service{"mistral", "mistral", "MISTRAL_API_KEY"},
    Service{"together_ai", "together", "TOGETHERAI_API_KEY"},
    Service{"fireworks_ai", "fireworks", "FIREWORKS_AI_API_KEY"},
    Service{"cohere", "cohere", "COHERE_API_KEY"},
    Service{"cohere_chat", "cohere", "COHERE_API_KEY"},
    Service{"ollama", "ollama", ""},
    Service{"ollama_chat", "ollama", ""},
    Service{"hosted_vllm", "vllm", ""},
    Service{"vllm", "vllm", ""},
    Service{"nvidia_nim", "nvidia", "NVIDIA_NIM_API_KEY"},
    Service{"cerebras", "cerebras", "CEREBRAS_API_KEY"},
    Service{"github", "githubmodels", "GITHUB_API_KEY"},
    Service{"cloudflare", "cloudflare", "CLOUDFLARE_API_KEY"},
    Service{"huggingface", "huggingface", "HF_TOKEN"},
    Service{"perplexity", "perplexity", "PERPLEXITYAI_API_KEY"},
    Service{"lm_studio", "lmstudio", ""},
};

// Parameters that are read below, or that change nothing here.
constexpr std::array<std::string_view, 32> kRead = {"model",
                                                    "base_model",
                                                    "reasoning_effort",
                                                    "max_tokens",
                                                    "extra_body",
                                                    "api_key",
                                                    "api_base",
                                                    "base_url",
                                                    "api_version",
                                                    "custom_llm_provider",
                                                    "aws_access_key_id",
                                                    "aws_secret_access_key",
                                                    "aws_session_token",
                                                    "aws_region_name",
                                                    "vertex_credentials",
                                                    "vertex_location",
                                                    "weight",
                                                    "order",
                                                    "rpm",
                                                    "timeout",
                                                    "stream_timeout",
                                                    "max_retries",
                                                    "input_cost_per_token",
                                                    "output_cost_per_token",
                                                    "cache_read_input_token_cost",
                                                    "cache_creation_input_token_cost",
                                                    "drop_params",
                                                    "use_in_pass_through",
                                                    "merge_reasoning_content_in_choices",
                                                    "id",
                                                    "region_name",
                                                    "mock_response"};

struct Price {
  std::string_view theirs;  // USD per token
  std::string_view ours;    // USD per million tokens
};
constexpr std::array kPrices = {Price{"input_cost_per_token", "input_per_mtok"},
                                Price{"output_cost_per_token", "output_per_mtok"},
                                Price{"cache_read_input_token_cost", "cached_input_per_mtok"},
                                Price{"cache_creation_input_token_cost", "cache_write_per_mtok"}};

struct Deployment {
  const Json& params;
  const Json& info;
  std::string field;  // of litellm_params
  Service service;
  std::string model;
};

const Service* FindService(std::string_view prefix) {
  const auto found =
      std::find_if(kServices.begin(), kServices.end(), [prefix](const Service& s) { return s.prefix == prefix; });
  return found == kServices.end() ? nullptr : &*found;
}

// Splits "azure/my-deployment" into the service and the model. False: this gateway does not know the service.
bool SetModel(const std::string& text, const std::string& provider, Deployment& out) {
  const size_t slash = text.find('/');
  const std::string prefix = !provider.empty() ? provider : text.substr(0, slash == std::string::npos ? 0 : slash);
  const Service* service = prefix.empty() ? nullptr : FindService(prefix);
  const bool named = slash != std::string::npos && text.substr(0, slash) == prefix;
  if (service == nullptr && slash == std::string::npos) {
    service = FindService(text.starts_with("claude")    ? "anthropic"
                          : text.starts_with("gemini")  ? "vertex_ai"
                          : text.starts_with("command") ? "cohere"
                                                        : "openai");
  }
  out.model = named ? text.substr(slash + 1) : text;
  if (service != nullptr) {
    out.service = *service;
    if (out.service.type == "bedrock" && out.model.starts_with("converse/")) {
      out.model.erase(0, std::string_view("converse/").size());
    }
    return true;
  }
  out.service = Service{"openai", "openai", ""};  // a server of its own speaks OpenAI's protocol
  return !Get(out.params, "api_base").is_null() || !Get(out.params, "base_url").is_null();
}

// The name of a new variable for `secret`. If anything else read or set it, a key would go to the wrong server. So the
// name has neither the form of a provider's variable nor that of a setting, and neither the file nor the environment
// uses it for something else.
std::string NewVariable(const std::string& stem, const std::string& secret, const Draft& draft) {
  for (int number = 1;; ++number) {
    std::string name = stem + (number == 1 ? "" : "_" + std::to_string(number));
    const auto set = draft.environment.find(name);
    if (!draft.variables.contains(name) && (set == draft.environment.end() || set->second == secret)) {
      return name;
    }
  }
}

// "IMPORTED_OPENAI_2_1A2B3C4D". The digits are a hash of the server's address, so that the imports of two files do not
// share a variable between two servers.
std::string VariableStem(const Deployment& d, const std::string& provider) {
  std::string stem = "IMPORTED_" + provider;
  if (const Json address = {Get(d.params, "api_base"), Get(d.params, "base_url")}; address != Json{nullptr, nullptr}) {
    const crypto::Digest hash = crypto::Sha256Of(address.dump(-1, ' ', false, Json::error_handler_t::replace));
    stem += "_" + absl::BytesToHexString({reinterpret_cast<const char*>(hash.data()), 4});
  }
  std::replace(stem.begin(), stem.end(), '-', '_');
  return absl::AsciiStrToUpper(stem);
}

// "env:NAME" for a secret. One that is written out gets a variable of its own.
std::string Reference(const Json& value, const std::string& field, const std::string& stem, Draft& draft) {
  const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
  if (text.starts_with(kVariable)) {
    return "env:" + text.substr(kVariable.size());
  }
  const std::string variable = NewVariable(stem, text, draft);
  draft.out.secrets[variable] = text;
  draft.Say(field, "is a secret that is written out; the document names the variable " + variable +
                       ", which must be set where it is applied");
  return "env:" + variable;
}

// What people write for a server of their own that wants no key, because LiteLLM asks for one.
bool IsNoKey(const Json& key, const Deployment& d) {
  constexpr std::array<std::string_view, 7> kWords = {"none",     "empty",  "dummy",     "fake",
                                                      "fake-key", "no-key", "not-needed"};
  const bool own_server = !Get(d.params, "api_base").is_null() || !Get(d.params, "base_url").is_null();
  const std::string word = key.is_string() ? absl::AsciiStrToLower(key.get_ref<const std::string&>()) : "";
  return own_server && std::find(kWords.begin(), kWords.end(), word) != kWords.end();
}

std::string KeyOf(const Deployment& d, const std::string& provider, Draft& draft) {
  const std::string variable = VariableStem(d, provider) + "_KEY";
  if (const Json& key = Get(d.params, "api_key"); !key.is_null()) {
    return IsNoKey(key, d) ? "" : Reference(key, d.field + ".api_key", variable, draft);
  }
  if (const Json& id = Get(d.params, "aws_access_key_id"); !id.is_null()) {
    std::string joined = Reference(id, d.field + ".aws_access_key_id", variable + "_ID", draft);
    for (const char* name : {"aws_secret_access_key", "aws_session_token"}) {
      if (const Json& part = Get(d.params, name); !part.is_null()) {
        const std::string stem = variable + "_" + absl::AsciiStrToUpper(name);
        joined += ":" + Reference(part, d.field + "." + name, stem, draft).substr(4);
      }
    }
    return joined;
  }
  if (const Json& file = Get(d.params, "vertex_credentials"); file.is_string()) {
    const auto& text = file.get_ref<const std::string&>();
    const bool path = !text.starts_with('{') && !text.starts_with(kVariable);
    return path ? "file:" + text : Reference(file, d.field + ".vertex_credentials", variable, draft);
  }
  if (d.service.type == "vertex") {
    draft.Say(d.field,
              "has no vertex_credentials: add the service account's file to the document, as api_key: file:PATH");
  }
  // LiteLLM does the same, but an operator may not know that the vendor's key goes to this address.
  const bool own_address = !Get(d.params, "api_base").is_null() || !Get(d.params, "base_url").is_null();
  if (own_address && (d.service.key.ends_with("_API_KEY") || d.service.key == "HF_TOKEN") &&
      d.service.type != "azure") {
    draft.Say(d.field, "has an api_base but no api_key, so that server gets the key in " + std::string(d.service.key) +
                           "; write api_key: none if it must not");
  }
  return d.service.key.empty()                               ? ""
         : d.service.key == "GOOGLE_APPLICATION_CREDENTIALS" ? ""
                                                             : "env:" + std::string(d.service.key);
}

void SetTimes(const Deployment& d, Json& spec) {
  if (const Json& total = Get(d.params, "timeout"); total.is_number()) {
    spec["timeouts"]["total_ms"] = Millis(total);
  }
  if (const Json& first = Get(d.params, "stream_timeout"); first.is_number()) {
    spec["timeouts"]["first_byte_ms"] = Millis(first);
  }
  if (const Json& retries = Get(d.params, "max_retries"); retries.is_number_integer()) {
    spec["resilience"]["max_retries"] = Retries(retries);
  }
}

Connection& ConnectionOf(const Deployment& d, Draft& draft) {
  std::string identity(d.service.type);
  for (const char* name : {"api_base", "base_url", "api_version", "aws_region_name", "vertex_location", "api_key",
                           "aws_access_key_id", "vertex_credentials"}) {
    const Json& value = Get(d.params, name);
    const bool usual = value.is_null() && std::string_view(name) == "api_key" && !d.service.key.empty();
    identity += "\n" + (usual ? Json(std::string(kVariable) + std::string(d.service.key)) : value).dump();
  }
  const auto [found, is_new] = draft.connection_at.emplace(std::move(identity), draft.connections.size());
  if (!is_new) {
    return draft.connections[found->second];
  }
  const int number = ++draft.connections_of[std::string(d.service.type)];
  Connection& made = draft.connections.emplace_back();
  made.name = std::string(d.service.type) + (number == 1 ? "" : "-" + std::to_string(number));
  made.spec["type"] = d.service.type;
  const std::array<std::array<const char*, 2>, 5> members = {{{"api_base", "base_url"},
                                                              {"base_url", "base_url"},
                                                              {"api_version", "api_version"},
                                                              {"aws_region_name", "region"},
                                                              {"vertex_location", "region"}}};
  for (const auto& [theirs, ours] : members) {
    if (const Json& value = Get(d.params, theirs); !value.is_null()) {
      // An empty address or region would mean the maker's own. The variable's name stays, which `apply` refuses.
      const std::string text = TextOf(value, d.field + "." + theirs, draft);
      made.spec[ours] = text.empty() && std::string_view(ours) != "api_version" ? value : Json(text);
    }
  }
  if (const std::string key = KeyOf(d, made.name, draft); !key.empty()) {
    made.spec["credentials"] = Json::array({{{"id", "key-1"}, {"api_key", key}}});
  }
  if (d.service.type == "cloudflare" && !made.spec.contains("base_url")) {
    draft.Say(d.field, "has no api_base: add the base_url with your account id to the document");
  }
  SetTimes(d, made.spec);
  return made;
}

void AddFacts(const Deployment& d, const std::string& name, Draft& draft) {
  Json price = Json::object();
  for (const Price& p : kPrices) {
    const Json& own = Get(d.params, p.theirs);
    const Json& value = own.is_number() ? own : Get(d.info, p.theirs);
    if (value.is_number()) {
      price[std::string(p.ours)] = value.get<double>() * 1e6;
    }
  }
  if (!price.empty()) {
    draft.Add("Pricing", name, std::move(price));
  }
  Json sizes = Json::object();
  if (const Json& input = Get(d.info, "max_input_tokens"); input.is_number_integer()) {
    sizes["context_window"] = input;
  }
  if (const Json& output = Get(d.info, "max_output_tokens"); output.is_number_integer()) {
    sizes["max_output_tokens"] = output;
  }
  for (const Json* const holder : {&d.params, &d.info}) {
    if (const Json& base = Get(*holder, "base_model"); base.is_string()) {
      const auto& text = base.get_ref<const std::string&>();
      const size_t slash = text.find('/');
      sizes["base_model"] = FindService(text.substr(0, slash)) == nullptr ? text : text.substr(slash + 1);
    }
  }
  if (!sizes.empty()) {
    draft.Add("Model", name, std::move(sizes));
  }
}

void SayWhatIsLeft(const Deployment& d, Draft& draft) {
  for (const auto& [name, value] : d.params.items()) {
    if (std::find(kRead.begin(), kRead.end(), name) == kRead.end()) {
      draft.Say(d.field + "." + name,
                name == "tpm" ? "is not imported: limits belong to keys and user paths here" : "is not imported");
    }
  }
  if (Get(d.params, "rpm").is_number()) {
    draft.Say(d.field + ".rpm", "is imported as the target's weight, not as a limit");
  }
}

Json DefaultsOf(const Json& params) {
  Json defaults = Json::object();
  for (const char* name : {"reasoning_effort", "max_tokens", "extra_body"}) {
    if (const Json& value = Get(params, name); !value.is_null()) {
      defaults[name] = value;
    }
  }
  return defaults;
}

int64_t WeightOf(const Json& params) {
  for (const char* name : {"weight", "rpm"}) {
    if (const Json& value = Get(params, name); value.is_number()) {
      return std::clamp<int64_t>(static_cast<int64_t>(value.get<double>()), 1, 1'000'000);
    }
  }
  return 0;
}

void ReadDeployment(const Json& entry, const std::string& field, Draft& draft) {
  Deployment d{Get(entry, "litellm_params"), Get(entry, "model_info"), field + ".litellm_params", {}, ""};
  const Json& name = Get(entry, "model_name");
  if (!name.is_string() || !Get(d.params, "model").is_string()) {
    draft.Say(field, "is not imported: it has no model_name, or no litellm_params.model");
    return;
  }
  const std::string model = TextOf(Get(d.params, "model"), d.field + ".model", draft);
  if (model.empty()) {
    draft.Say(field, "is not imported: its litellm_params.model is empty");
    return;
  }
  if (!Get(d.params, "litellm_credential_name").is_null()) {  // its address may be a private one
    draft.Say(field,
              "is not imported: write the address and key of its litellm_credential_name into its "
              "litellm_params");
    return;
  }
  const Json& provider = Get(d.params, "custom_llm_provider");
  if (!SetModel(model, provider.is_string() ? provider.get<std::string>() : "", d)) {
    draft.Say(d.field + ".model", "is not imported: no provider type here is " + model.substr(0, model.find('/')) +
                                      "; with an api_base it would be imported as one that speaks OpenAI's protocol");
    return;
  }
  SayWhatIsLeft(d, draft);
  Connection& connection = ConnectionOf(d, draft);
  const auto group_name = name.get<std::string>();
  if (d.model.find('*') != std::string::npos || group_name.find('*') != std::string::npos) {
    connection.any_model = true;
    if (group_name != connection.name + "/*") {
      draft.Say(field + ".model_name",
                "stands for many models; clients request MODEL, or " + connection.name + "/MODEL");
    }
    return;
  }
  connection.models.insert(d.model);
  const std::string target = connection.name + "/" + d.model;
  AddFacts(d, target, draft);
  Group* group = draft.FindGroup(group_name);
  if (group == nullptr) {
    group = &draft.AddGroup({group_name, field + ".model_name", {}});
  }
  const Json& order = Get(d.params, "order");
  group->targets.push_back(
      {target, WeightOf(d.params), order.is_number_integer() ? order.get<int64_t>() : 0, DefaultsOf(d.params)});
}

}  // namespace

void FindVariables(const Json& value, Draft& draft) {
  if (value.is_structured()) {
    for (const Json& member : value) {
      FindVariables(member, draft);
    }
  } else if (value.is_string() && value.get_ref<const std::string&>().starts_with(kVariable)) {
    draft.variables.insert(value.get_ref<const std::string&>().substr(kVariable.size()));
  }
}

void ReadModelList(const Json& list, Draft& draft) {
  // "openai/*" first: its provider gets the name that clients use already.
  for (const bool all_models : {true, false}) {
    for (size_t i = 0; list.is_array() && i < list.size(); ++i) {
      const Json& name = Get(list[i], "model_name");
      if ((name.is_string() && name.get_ref<const std::string&>().ends_with("/*")) == all_models) {
        ReadDeployment(list[i], "model_list[" + std::to_string(i) + "]", draft);
      }
    }
  }
}

}  // namespace aurora::litellm
