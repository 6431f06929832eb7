// Draft: what the readers have taken from the input, and the functions that fill it and write it as documents.
// Internal to this folder. Thread: pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "shared/litellm/services.h"
#include "shared/litellm/source.h"
#include "shared/litellm/variables.h"

namespace aurora::litellm {

// The top-level members of all files, merged as LiteLLM merges included files.
class Sections {
 public:
  void Add(const Node& root);
  // Of the last file that has it.
  Node Object(std::string_view name) const;
  // The elements in all files.
  std::vector<Node> List(std::string_view name) const;

 private:
  std::vector<Node> roots_;
};

// A part of a credential, as the file has it: the secret itself or "os.environ/NAME".
struct KeyPart {
  std::string text;
  Node node;
  std::string suffix = {};  // of the variable, if it needs a new one
};

// NOLINTNEXTLINE(bugprone-exception-escape): moving a value of the JSON library throws nothing
struct Deployment {
  Node entry;
  Node params;
  Node credential;    // the values that litellm_credential_name refers to
  std::string group;  // the model_name
  const Service* service = nullptr;
  std::string model;
  bool wildcard = false;  // it stands for many models
  bool routed = true;     // its model_name can be that of an alias

  Json endpoint = Json::object();    // members of the ProviderSpec: type, address, region
  Json resilience = Json::object();  // the same
  std::vector<KeyPart> key;
  std::string key_file;
  std::map<std::string, KeyPart> headers;  // by name in lower case

  Json defaults = Json::object();   // members of the AliasTarget
  std::vector<Node> default_nodes;  // where they come from
  int64_t timeout_ms = 0;           // of one attempt; 0 = not set
  int64_t stream_timeout_ms = 0;
  bool own_timeout = false;
  Json price = Json::object();
  Json facts = Json::object();     // members of the ModelSpec
  Json capacity = Json::object();  // members of the CapacitySpec

  std::optional<double> order;
  std::map<std::string_view, double> shares;  // "weight", "rpm", "tpm"
  std::string target;                         // PROVIDER/MODEL, once WriteProviders has run

  // A member of litellm_params, or of its credential.
  Node Param(std::string_view name) const {
    return params[name].present() || !credential[name].present() ? params[name] : credential[name];
  }
  // litellm_params takes precedence over model_info.
  Node ParamOrInfo(std::string_view name) const {
    Node info = entry["model_info"][name];
    if (!params[name].present()) {
      return info;
    }
    info.Ignore();
    return params[name];
  }
};

struct Target {
  size_t deployment = 0;
  int64_t weight = 0;  // 0 = the default
  int64_t order = 0;
};

// What becomes an alias.
struct Route {
  std::string name;
  std::vector<Target> targets;
  std::map<std::string, std::vector<size_t>> class_fallbacks = {};  // deployments, by the field of the AliasSpec
};

// The names that a model_name falls back to. "*" stands for all without an entry.
using Fallbacks = std::map<std::string, std::vector<std::string>>;

// NOLINTNEXTLINE(bugprone-exception-escape): moving a value of the JSON library throws nothing
struct Router {
  std::string strategy;  // "" = weighted
  Fallbacks fallbacks;
  std::map<std::string, Fallbacks> class_fallbacks;
  std::map<std::string, std::string> aliases;  // model_group_alias
  Json resilience = Json::object();
  int64_t timeout_ms = 0;
  int64_t stream_timeout_ms = 0;
};

class Earlier;

// A team, or a member with rules of their own.
struct Team {
  std::string path;
  bool listed = false;  // its own rules were in the input
  bool usable = true;
  std::optional<std::set<std::string>> models = {};  // absent = all
};

struct Draft {
  Draft(Source& input, const Sections& all, const Environment& environment)
      : source(input), sections(all), variables(input, environment, all.Object("environment_variables")) {}

  void Add(std::string kind, std::string name, Json spec) {
    const bool fits = source.Spend(spec);
    documents.push_back({std::move(kind), std::move(name), fits ? std::move(spec) : Json::object()});
  }

  Source& source;
  const Sections& sections;
  Variables variables;
  Node router_settings = sections.Object("router_settings");
  Node litellm_settings = sections.Object("litellm_settings");

  const Earlier* earlier = nullptr;  // null: only files are imported
  RouterServes router_serves;        // null: the program has no router
  Router router;
  std::vector<Deployment> deployments;
  std::map<std::string, std::vector<size_t>> groups;           // deployments, by their exact model_name
  std::map<std::string, std::vector<size_t>> patterns;         // the same for a model_name such as claude-*
  std::map<std::string, std::set<std::string>> access_groups;  // model names
  // The patterns of tools, by the field of a key's object_permission and a name in it.
  std::map<std::pair<std::string, std::string>, std::set<std::string>> mcp_tools;
  std::vector<Route> routes;
  std::map<std::string, Team> teams;                            // by id
  std::map<std::pair<std::string, std::string>, Team> members;  // by the team's path and the user's id
  std::set<std::string> team_paths;
  std::vector<policyfile::Document> documents;
};

// In the order in which they run.
void ReadRouterDefaults(Draft& draft);  // settings.cc
void ReadModelList(Draft& draft);       // deployments.cc
void ReadRouting(Draft& draft);         // settings.cc
void PlanRoutes(Draft& draft);          // aliases.cc
void WriteProviders(Draft& draft);      // providers.cc
void WritePrices(Draft& draft);         // pricing.cc
void WriteAliases(Draft& draft);        // aliases.cc
void ReadListedModels(Draft& draft);    // aliases.cc
void ReadProxyLimits(Draft& draft);     // limits.cc
void ReadGuardrails(Draft& draft);      // guardrails.cc
void ReadMcpServers(Draft& draft);      // mcp_servers.cc
void ReadTeams(Draft& draft);           // teams.cc
void ReadKeys(Draft& draft);            // keys.cc
void ReadEndUsers(Draft& draft);        // end_users.cc

// endpoints.cc. False: the deployment cannot be imported, and has a note.
bool ReadEndpoint(Deployment& deployment, Draft& draft);
// endpoints.cc: the note for a secret that a running proxy does not reveal.
std::string HiddenSecretText(const std::string& variable);
// served.cc
void NoteIfUnserved(const Deployment& d, const Draft& draft);
// aliases.cc. Whether clients reach the route's only target under its name, so that it needs no alias.
bool IsServedByProvider(const Route& route, const Draft& draft);
// metadata.cc: of a key or a team.
Json ReadMetadata(const Node& holder);
// mcp_servers.cc: the patterns of a key's `tools`.
std::set<std::string> ReadTools(const Node& key, const Draft& draft);
// pricing.cc
void ReadPrice(Deployment& deployment);
// parameters.cc
void ReadDefaults(Deployment& deployment);
// settings.cc: retries and cooldowns. `setting` finds one by its name.
void ReadResilience(const std::function<Node(std::string_view)>& setting, Json& resilience);
// Seconds as milliseconds, 1 to `max_ms`. 0 = not set.
int64_t MillisOf(const Node& seconds, int64_t max_ms);
inline constexpr int64_t kTimeoutMaxMs = 86'400'000;

// limits.cc: of a key or a team. False: a value allows no request, which a rate limit in Aurora cannot say.
bool ReadRateLimits(const Node& holder, Json& limits);
// `spend`: what was spent of it in the current period.
void ReadBudget(const Node& holder, const Node& spend, const std::string& scope, Draft& draft);
// False: a budget or limit cannot be imported, and has a note. The keys that it restricts must not work.
bool CarriesLimits(const Node& holder);
void SayDisabledWithout(const Node& restriction);
bool IsBlocked(const Node& holder);
// LiteLLM's times are in UTC, and some lack the zone.
std::string WithZone(const std::string& time);
// The limit_usd of a budget.
Json BudgetAmount(double usd);

// teams.cc. Null: the key has no team.
const Team* TeamOf(const Node& key, Draft& draft);
// The rules of the key's user in `team`, or else `team`, which may be null.
const Team* MemberOrTeam(const Node& key, const Team* team, const Draft& draft);
// The patterns of a key's or a team's `models`. Absent = all.
std::optional<std::set<std::string>> ReadModels(const Node& models, const Team* team, const Draft& draft);
// Accounts for the fields of a key or a team that LiteLLM lists although they are not set or have no effect.
void IgnoreBookkeeping(const Node& holder);

// import.cc. Whether an alias or a model may have this name.
bool IsName(std::string_view text);
// Whether an alias may have this name with a wildcard.
bool IsPattern(std::string_view text);
// Letters, digits and . _ - only, so that it can be an id.
std::string Slug(std::string_view text);
// Eight hexadecimal digits.
std::string ShortHash(std::string_view text);
// Compact, and safe for any text.
std::string Dump(const Json& value);

}  // namespace aurora::litellm
