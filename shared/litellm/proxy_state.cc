#include "shared/litellm/proxy_state.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "shared/litellm/advice.h"
#include "shared/litellm/draft.h"
#include "shared/litellm/wildcards.h"

namespace aurora::litellm {
namespace {

// LiteLLM adds about a hundred members from its price list to a model_info.
constexpr std::string_view kImportedInfo =
    "mode max_input_tokens max_output_tokens base_model access_groups blocked team_id";

// Null if the value is no object or lacks the member.
template <class Value>
const Value& MemberOf(const Value& object, const char* name) {
  static const Value kNull;
  return object.is_object() && object.contains(name) ? object[name] : kNull;
}

template <class Value>
std::string TextOf(const Value& object, const char* name) {
  const Value& member = MemberOf(object, name);
  return member.is_string() ? member.template get<std::string>() : "";
}

// The responses have each field of their model, most of them null or false.
Json SetMembersOf(const nlohmann::json& object) {
  Json out = Json::object();
  for (auto it = object.begin(); object.is_object() && it != object.end(); ++it) {
    if (!it->is_null() && *it != nlohmann::json(false)) {
      out[it.key()] = *it;
    }
  }
  return out;
}

bool IsMasked(const Json& value) {
  return value.is_string() && value.get_ref<const std::string&>().find("****") != std::string::npos;
}

bool HasMasked(const Json& value) {
  return IsMasked(value) || (value.is_structured() && std::any_of(value.begin(), value.end(), HasMasked));
}

// A masked header becomes a variable. Masked parts of the credential are dropped, because ReadEndpoint names them.
Json ParamsOf(const nlohmann::json& shown, const std::string& field, std::vector<Note>& notes) {
  Json out = Json::object();
  Json params = SetMembersOf(shown);
  for (auto it = params.begin(); it != params.end(); ++it) {
    const bool headers = it.key().ends_with("headers") && it->is_object();
    for (auto header = it->begin(); headers && header != it->end(); ++header) {
      if (IsMasked(*header)) {
        const std::string variable =
            "IMPORTED_HEADER_" +
            absl::AsciiStrToUpper(ShortHash(TextOf(shown, "api_base") + header.key() + Dump(*header)));
        *header = std::string(kVariablePrefix) + variable;
        notes.push_back({field + "." + it.key() + "." + header.key(), HiddenSecretText(variable)});
      }
    }
    const bool of_credential =
        MatchesAny("api_key client_secret vertex_*credentials aws_*_key* aws_session_token", it.key());
    if (!of_credential && HasMasked(*it)) {
      notes.push_back({field + "." + it.key(), "is not imported, because LiteLLM masks it; add it to the documents"});
    } else if (!of_credential) {
      out[it.key()] = std::move(*it);
    }
  }
  return out;
}

Json InfoOf(const nlohmann::json& shown, bool is_wildcard) {
  // Of all the prices that it shows, the operator has set only these.
  const nlohmann::json& own_prices = MemberOf(shown, "pricing_overrides");
  Json out = Json::object();
  const Json info = SetMembersOf(shown);
  for (auto it = info.begin(); it != info.end(); ++it) {
    const bool is_price = std::find(own_prices.begin(), own_prices.end(), it.key()) != own_prices.end();
    const bool of_one_model = is_price || it.key().starts_with("max_") || it.key() == "mode";
    if ((is_price || MatchesAny(kImportedInfo, it.key())) && !(is_wildcard && of_one_model)) {
      out[it.key()] = *it;
    }
  }
  return out;
}

Json ModelListOf(const nlohmann::json& deployments, bool only_database, std::vector<Note>& notes) {
  Json list = Json::array();
  bool may_hide_prices = false;
  for (const nlohmann::json& deployment : deployments) {
    const nlohmann::json& info = MemberOf(deployment, "model_info");
    const nlohmann::json& params = MemberOf(deployment, "litellm_params");
    if (only_database && MemberOf(info, "db_model") != true) {
      continue;
    }
    may_hide_prices |= MemberOf(info, "input_cost_per_token") > 0 && !info.contains("pricing_overrides") &&
                       !params.contains("input_cost_per_token");
    const std::string field = "model_list[" + std::to_string(list.size()) + "].litellm_params";
    list.push_back(Json::object({{"model_name", TextOf(deployment, "model_name")},
                                 {"litellm_params", ParamsOf(params, field, notes)},
                                 {"model_info", InfoOf(info, TextOf(params, "model").ends_with('*'))}}));
  }
  if (may_hide_prices) {
    notes.push_back({"/model/info",
                     "does not show which prices in model_info are your own, so the catalog's apply; name config.yaml "
                     "in the same command to import yours"});
  }
  return list;
}

Json CredentialListOf(const nlohmann::json& credentials, std::vector<Note>& notes) {
  Json list = Json::array();
  for (const nlohmann::json& credential : credentials) {
    const std::string field = "credential_list[" + std::to_string(list.size()) + "].credential_values";
    list.push_back(
        Json::object({{"credential_name", TextOf(credential, "credential_name")},
                      {"credential_values", ParamsOf(MemberOf(credential, "credential_values"), field, notes)}}));
  }
  return list;
}

// Only what the operator has set. `sources`: which of the sources that LiteLLM reports count as that.
Json RouterSettingsOf(const nlohmann::json& router, std::string_view sources) {
  Json out = Json::object();
  const Json values = SetMembersOf(MemberOf(router, "current_values"));
  for (auto it = values.begin(); it != values.end(); ++it) {
    const std::string source = TextOf(MemberOf(router, "source"), it.key().c_str());
    const bool is_internal = MatchesAny("default_litellm_params redis_* *password*", it.key()) || *it == Json(0);
    if (source.empty() ? !is_internal : MatchesAny(sources, source)) {
      out[it.key()] = *it;
    }
  }
  return out;
}

// The oldest first, so that the ids and paths of a first import stay the same in a second one.
Json OldestFirst(const nlohmann::json& entries, const char* id) {
  std::vector<std::pair<std::string, const nlohmann::json*>> sorted;
  for (const nlohmann::json& entry : entries) {
    if (TextOf(entry, "team_id") != "litellm-dashboard") {  // the sessions of LiteLLM's own web page
      sorted.emplace_back(TextOf(entry, "created_at") + " " + TextOf(entry, id), &entry);
    }
  }
  std::ranges::stable_sort(sorted, {}, [](const auto& one) -> const std::string& { return one.first; });

  Json list = Json::array();
  for (const auto& [order, entry] : sorted) {
    list.push_back(SetMembersOf(*entry));
    list.back().erase("keys");  // a team repeats them
  }
  return list;
}

}  // namespace

Json ConfigOf(const ProxyState& proxy, InFiles in_files, std::vector<Note>& notes) {
  Json config = Json::object();
  const Unexpanded unexpanded = WithoutExpansions(proxy, notes);
  config["model_list"] = ModelListOf(unexpanded.deployments, in_files.models, notes);
  config["credential_list"] = CredentialListOf(proxy.credentials, notes);
  if (!in_files.router_settings) {
    config["router_settings"] = RouterSettingsOf(proxy.router, "config db env");
  } else if (const Json stored = RouterSettingsOf(proxy.router, "db");
             proxy.router.contains("source") && !stored.empty()) {
    notes.push_back({"router_settings",
                     "has values in LiteLLM's database, but only those of the file are imported; copy them into it"});
  }
  if (!in_files.models) {
    notes.push_back({"config.yaml",
                     "is not revealed by the proxy, so guardrails, MCP servers, the time zone and the limits of the "
                     "whole proxy are missing; name the file in the same command",
                     Severity::kProtection});
  }

  if (const Json discounts = SetMembersOf(MemberOf(proxy.discounts, "values")); !discounts.empty()) {
    config["discounts"] = discounts;
  }
  config["listed_models"] = Json::array();
  for (const nlohmann::json& model : proxy.models) {
    // Such a name is from LiteLLM's price list. Aurora asks the provider which models it has.
    if (const std::string name = TextOf(model, "id"); !unexpanded.names.contains(name)) {
      config["listed_models"].push_back(name);
    }
  }
  config["teams"] = OldestFirst(proxy.teams, "team_id");
  config["keys"] = OldestFirst(proxy.keys, "token");
  return config;
}

void NameEntries(const Json& config, Note& note) {
  const size_t open = note.field.find('[');
  const size_t close = note.field.find(']');
  size_t index = 0;
  if (open >= close || close == std::string::npos ||
      !absl::SimpleAtoi(note.field.substr(open + 1, close - open - 1), &index)) {
    return;
  }
  const Json& list = MemberOf(config, note.field.substr(0, open).c_str());
  if (!list.is_array() || index >= list.size()) {
    return;
  }

  const Json& entry = list[index];
  std::string name = entry.is_string() ? entry.get<std::string>() : "";
  for (const char* member : {"model_name", "credential_name", "key_alias", "key_name", "team_alias", "team_id"}) {
    name = name.empty() ? TextOf(entry, member) : name;
  }
  std::erase(name, ']');
  if (!name.empty()) {
    note.field.replace(open + 1, close - open - 1, name);
  }
}

}  // namespace aurora::litellm
