// Reads where a deployment sends its requests, and with which credential.
// Always: an address that is not known never becomes the vendor's public one. It stays "os.environ/NAME", which `apply`
// rejects.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "shared/base/status.h"
#include "shared/http/url.h"
#include "shared/litellm/advice.h"
#include "shared/litellm/draft.h"

namespace aurora::litellm {
namespace {

constexpr std::string_view kAzureApiVersion = "2025-02-01-preview";  // LiteLLM's default

using Names = std::initializer_list<std::string_view>;

// The first of these that is present; else the position of the first.
Node FirstParam(const Deployment& d, Names names) {
  for (const std::string_view name : names) {
    if (d.Param(name).present()) {
      return d.Param(name);
    }
  }
  return d.params[*names.begin()];
}

// The value of `node`, or of the first of the variables that LiteLLM reads in its place; "" = none.
std::string SettingOr(const Node& node, Names variables, const Draft& draft) {
  std::string text = draft.variables.Text(node).value_or("");
  for (const std::string_view name : variables) {
    if (text.empty() && !name.empty() && draft.variables.IsSet(name)) {
      text = draft.variables.Get(name);
      node.Say(Severity::kInfo, "is taken from the environment variable " + std::string(name) + ", as in LiteLLM");
    }
  }
  return text;
}

std::string Required(const Node& node, std::string_view variable) {
  node.Say(Severity::kChanged, "has no value: write it out or set " + std::string(variable) + ", and import again");
  return std::string(kVariablePrefix) + std::string(variable);
}

std::string ApiBaseOf(const Deployment& d, const Node& node, const Draft& draft) {
  const Service& service = *d.service;
  const std::string_view sdk_variable = service.base == "OPENAI_API_BASE"      ? "OPENAI_BASE_URL"
                                        : service.base == "ANTHROPIC_API_BASE" ? "ANTHROPIC_BASE_URL"
                                                                               : "";
  const bool global = !node.present() && draft.litellm_settings["api_base"].present();
  if (global) {
    node.Say(Severity::kChanged,
             "is taken from litellm_settings.api_base; check that LiteLLM uses it for this service");
  }
  std::string base = SettingOr(global ? draft.litellm_settings["api_base"] : node, {sdk_variable, service.base}, draft);
  return base.empty() && service.needs_base ? Required(node, service.base) : base;
}

// False: the deployment has been skipped.
bool SetBaseUrl(std::string base, const Node& node, Deployment& d) {
  if (base.empty() || base.starts_with(kVariablePrefix)) {
    if (!base.empty() || !d.service->url.empty()) {
      d.endpoint["base_url"] = base.empty() ? std::string(d.service->url) : base;
    }
    return true;
  }
  if (const size_t query = base.find('?'); query != std::string::npos) {
    base.erase(query);
    node.Say(Severity::kChanged, "loses its query, which a base_url cannot have");
  }
  if (const auto url = http::ParseBaseUrl(base); !url.ok()) {
    d.entry.Skip(Severity::kChanged,
                 "is not imported: its api_base is not valid: " + std::string(Std(url.status().message())));
    return false;
  }
  const Address address = AddressOf(*d.service, std::move(base));
  d.endpoint["base_url"] = address.base_url;
  d.model = address.deployment.empty() ? d.model : address.deployment;
  if (!address.difference.empty()) {
    node.Say(Severity::kChanged, address.difference);
  }
  return true;
}

void SetAzureVersion(Deployment& d, const Draft& draft) {
  const std::string version = SettingOr(d.Param("api_version"), {"AZURE_API_VERSION"}, draft);
  const std::string base = d.endpoint.value("base_url", "");
  if (base.ends_with("/openai/v1")) {
    return;
  }
  if (version == "v1" || version == "preview" || version == "latest") {
    d.endpoint["base_url"] = base + (base.ends_with("/openai") ? "/v1" : "/openai/v1");
  } else {
    d.endpoint["api_version"] = version.empty() ? std::string(kAzureApiVersion) : version;
  }
}

void SetRegion(Deployment& d, const Draft& draft) {
  if (d.service->type == provider::Type::kBedrock) {
    const Node node = d.Param("aws_region_name");
    const std::string region = SettingOr(node, {"AWS_REGION_NAME", "AWS_REGION", "AWS_DEFAULT_REGION"}, draft);
    d.endpoint["region"] = region.empty() ? Required(node, "AWS_REGION_NAME") : region;
  } else if (d.service->type == provider::Type::kVertex) {
    const Node own = FirstParam(d, {"vertex_location", "vertex_ai_location"});
    const Node node = own.present() ? own : draft.litellm_settings["vertex_location"];
    const std::string region = SettingOr(node, {"VERTEXAI_LOCATION", "VERTEX_LOCATION"}, draft);
    d.endpoint["region"] = region.empty() ? "us-central1" : region;  // LiteLLM's default; Aurora's is global
  }
}

// What people write for a server that wants no key, because LiteLLM asks for one: "not-used", "sk-no-key-required",
// "EMPTY". A word such as "local" or "test" alone may well be the key that the server was started with.
bool IsPlaceholder(const std::string& key) {
  constexpr std::string_view kDenials =
      "no not none null nil na unused unneeded empty blank dummy fake placeholder ignore ignored anything whatever "
      "irrelevant nokey noauth notneeded notused notrequired dummykey fakekey ollama lmstudio";
  constexpr std::string_view kFillers =
      "sk a an the is for api key apikey token auth value string used needed required necessary set real local here "
      "openai vllm";
  const std::string text = absl::StrReplaceAll(absl::AsciiStrToLower(key), {{"n/a", "na"}, {"lm-studio", "lmstudio"}});

  bool denies = false;
  for (const absl::string_view word : absl::StrSplit(text, absl::ByAnyChar(" -_.<>"), absl::SkipEmpty())) {
    if (MatchesAny(kDenials, Std(word))) {
      denies = true;
    } else if (!MatchesAny(kFillers, Std(word))) {
      return false;
    }
  }
  return denies;
}

// Joins the parts of a credential that are present. False: the first is not.
bool ReadKeyParts(Names names, Deployment& d) {
  for (const std::string_view name : names) {
    const std::string text = d.Param(name).Text().value_or("");
    if (text.empty()) {
      break;
    }
    const std::string suffix = name == "aws_access_key_id" ? "_ID" : "_" + absl::AsciiStrToUpper(Absl(name));
    d.key.push_back({text, d.Param(name), suffix});
  }
  return !d.key.empty();
}

void ReadVertexKey(Deployment& d, const Draft& draft) {
  const Node node = FirstParam(d, {"vertex_credentials", "vertex_ai_credentials"});
  const std::string text = node.Text().value_or("");
  const bool is_variable = text.starts_with(kVariablePrefix);
  const std::string value = text.empty()  ? draft.variables.Get("GOOGLE_APPLICATION_CREDENTIALS")
                            : is_variable ? draft.variables.Get(text.substr(kVariablePrefix.size()))
                                          : text;
  // Anything that may be the file's content is treated as a secret.
  if (value.find('{') == std::string::npos && (value.starts_with('/') || value.ends_with(".json"))) {
    d.key_file = value;
  } else if (!text.empty()) {
    d.key.push_back({text, node});
  } else {
    d.params.Say(Severity::kChanged,
                 "has no vertex_credentials: add the service account's file to the document, as api_key: file:PATH");
  }
}

// LiteLLM reads the vendor's variable even for another address. An operator may not know that.
void UseVendorKey(bool own_address, Deployment& d) {
  std::string_view names = d.service->key;
  if (names.empty()) {
    return;
  }
  if (own_address) {
    d.params.Say(Severity::kChanged, "has an api_base but no api_key, so that server gets the key in " +
                                         std::string(names) + ", as in LiteLLM; write api_key: none if it must not");
  }
  while (!names.empty()) {
    const size_t end = std::min(names.find(':'), names.size());
    d.key.push_back({std::string(kVariablePrefix) + std::string(names.substr(0, end)), d.params});
    names.remove_prefix(std::min(end + 1, names.size()));
  }
}

// The variables for a credential that the proxy does not reveal, separated by colons; "" = it needs none.
std::string VariablesOfHiddenKey(bool own_address, const Deployment& d, const Draft& draft) {
  const provider::Type type = d.service->type;
  const std::string named = d.params["litellm_credential_name"].Text().value_or("");
  if (type == provider::Type::kBedrock && named.empty()) {
    return std::string(d.service->key);
  }
  if (named.empty() && !own_address) {
    return type == provider::Type::kVertex ? "VERTEXAI_CREDENTIALS" : std::string(d.service->key);
  }

  // The vendor's key must not reach another server.
  const std::string owner = named.empty() ? std::string(provider::InfoOf(type).name) : Slug(named);
  std::string variable =
      absl::AsciiStrToUpper("IMPORTED_" + owner + "_" + ShortHash(named + Dump(d.endpoint)) + "_KEY");
  std::replace_if(variable.begin(), variable.end(), [](char c) { return c == '-' || c == '.'; }, '_');
  const bool is_optional = d.service->key.empty() && type != provider::Type::kVertex && type != provider::Type::kOpenAi;
  if (is_optional && !draft.variables.IsSet(variable)) {
    d.params.Say(Severity::kInfo, "gets no key; if its server needs one, set " + variable + " and import again");
    return "";
  }
  return type == provider::Type::kBedrock ? variable + "_ID:" + variable : variable;
}

void ReadHiddenKey(bool own_address, Deployment& d, const Draft& draft) {
  for (const absl::string_view name :
       absl::StrSplit(VariablesOfHiddenKey(own_address, d, draft), ':', absl::SkipEmpty())) {
    d.key.push_back({std::string(kVariablePrefix) + std::string(name), d.params});
    d.params.Say(Severity::kChanged, HiddenSecretText(std::string(name)));
  }
}

void ReadCredential(bool own_address, Deployment& d, const Draft& draft) {
  const provider::Type type = d.service->type;
  if (draft.source.IsFromProxy(d.credential.present() ? d.credential : d.entry)) {
    ReadHiddenKey(own_address, d, draft);
    return;
  }
  if (type == provider::Type::kVertex) {
    ReadVertexKey(d, draft);
    return;
  }
  const Node node = d.Param("api_key");
  const std::string key = node.Text().value_or("");
  const std::string value =
      key.starts_with(kVariablePrefix) ? draft.variables.Get(key.substr(kVariablePrefix.size())) : key;
  if ((own_address || provider::InfoOf(type).self_hosted) && IsPlaceholder(value)) {
    node.Say(Severity::kInfo, "is a placeholder, so the server gets no key");
  } else if (!key.empty()) {
    d.key.push_back({key, node});
  } else if (!(type == provider::Type::kBedrock &&
               ReadKeyParts({"aws_access_key_id", "aws_secret_access_key", "aws_session_token"}, d)) &&
             !(type == provider::Type::kAzure && ReadKeyParts({"tenant_id", "client_id", "client_secret"}, d))) {
    UseVendorKey(own_address, d);
  }
}

void ReadHeaders(Deployment& d) {
  const std::string key_line = absl::AsciiStrToLower(Absl(provider::InfoOf(d.service->type).key_header));
  const bool has_key = !d.key.empty() || !d.key_file.empty();
  const auto add = [&](const std::string& name, const Node& node) {
    if (MatchesAny("host connection content-* accept-encoding x-amz-*", name) ||
        (has_key && (name == "authorization" || key_line.starts_with(name + ":")))) {
      node.Skip(Severity::kChanged, "is not imported: Aurora sets this header; a credential belongs in api_key");
    } else if (const std::string text = node.Text().value_or(""); !text.empty()) {
      d.headers[name] = {text, node};
    }
  };
  add("openai-organization", d.Param("organization"));
  for (const char* field : {"default_headers", "headers", "extra_headers"}) {
    for (const Node& header : d.Param(field).Members()) {
      add(absl::AsciiStrToLower(header.name()), header);
    }
  }
}

}  // namespace

std::string HiddenSecretText(const std::string& variable) {
  return "has a secret that LiteLLM does not reveal: set " + variable + " where the documents are applied";
}

bool ReadEndpoint(Deployment& deployment, Draft& draft) {
  deployment.endpoint["type"] = provider::InfoOf(deployment.service->type).name;
  const Node node = deployment.service->type == provider::Type::kBedrock
                        ? FirstParam(deployment, {"api_base", "base_url", "aws_bedrock_runtime_endpoint"})
                        : FirstParam(deployment, {"api_base", "base_url"});
  if (node.present() && !node.Text().has_value()) {
    deployment.entry.Skip(Severity::kChanged, "is not imported: its api_base is not text");
    return false;
  }
  const std::string base = ApiBaseOf(deployment, node, draft);
  if (!SetBaseUrl(base, node, deployment)) {
    return false;
  }
  if (deployment.service->type == provider::Type::kAzure) {
    SetAzureVersion(deployment, draft);
  }
  SetRegion(deployment, draft);
  ReadCredential(!base.empty(), deployment, draft);
  ReadHeaders(deployment);
  if (deployment.service->type == provider::Type::kBedrock && !deployment.Param("api_key").present()) {
    if (const std::optional<std::string> role = draft.variables.Text(deployment.Param("aws_role_name"))) {
      deployment.endpoint["role_arn"] = *role;
      if (const std::optional<std::string> id = draft.variables.Text(deployment.Param("aws_external_id"))) {
        deployment.endpoint["external_id"] = *id;
      }
    }
  }
  return true;
}

}  // namespace aurora::litellm
