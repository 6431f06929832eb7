// References: what the rows of the policy name and do not find, such as an alias whose provider is misspelt. Such a row
// is stored all the same, because files are often applied in any order; every surface shows these warnings.
// Thread: pure. Errors: a value that does not parse has no warnings.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "aurora/v1/policy.pb.h"
#include "controlplane/admin/handlers/policy/capacity_patterns.h"
#include "controlplane/admin/handlers/policy/path_spellings.h"
#include "shared/config/provider.h"
#include "shared/fields/fields.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {

using NameSet = std::set<std::string, std::less<>>;

struct KnownProvider {
  bool enabled = true;
  std::string type;
  bool self_hosted = false;
  bool from_settings = false;  // of this node; a stored one of the same name can only disable it
  bool closed = false;         // it serves the models in its own list only
  bool reports = false;        // it can be asked for its models
  NameSet models;              // its own list, or what it has reported
};

// The part of the policy that rows can name.
struct KnownPolicy {
  // The kinds that Apply keeps.
  static constexpr std::array kKinds = {schema::kProvider,  schema::kModel,         schema::kAlias,
                                        schema::kGuardrail, schema::kModelOverride, schema::kCapacity,
                                        schema::kMcpServer};

  std::map<std::string, KnownProvider, std::less<>> providers;
  std::map<std::string, bool, std::less<>> models;     // registered ones, "provider/model": whether it is enabled
  std::map<std::string, bool, std::less<>> overrides;  // by selector: whether it is open to anybody
  // The id, upstream name and base model of each of `models`.
  std::map<std::string, std::array<std::string, 3>, std::less<>> other_names;
  NameSet aliases;
  NameSet guardrails;
  NameSet mcp_servers;
  CapacityPatterns capacities;
  fields::MemberVersions older_members;  // ClusterApi::OlderMembers
  NameSet idle;                          // scopes of limits and budgets that cover no key
  NameSet regions;                       // cluster.region of each member, in lower case; empty = not known
  // Borrowed, because it grows with the keys and this struct is copied. Null = not known.
  const PathSpellings* paths = nullptr;

  void AddSettings(std::span<const config::ProviderConfig> providers);
  // `value`: the row's value in force; absent = deleted.
  void Apply(std::string_view kind, std::string_view id, std::optional<std::string_view> value);
  // Replaces what providers have reported.
  void SetReported(std::span<const std::pair<std::string, std::string>> provider_and_model);
};

// The kinds with schema::References::kNames, in the order in which their warnings are listed.
std::vector<std::string_view> KindsWithNames();

// Whose limit or budget the row is; "" = it is neither.
std::string ScopeOf(std::string_view kind, std::string_view value);

// Whether an alias has this name, and certainly no model.
bool IsOnlyAlias(const KnownPolicy& policy, const std::string& name);
// Whether clients can request this name through an alias, which may have a wildcard.
bool MatchesAlias(const KnownPolicy& policy, std::string_view name);
// Whether the earlier rule of an alias matches all requests of the later one.
bool Hides(const v1::AliasRule& earlier, const v1::AliasRule& later);

// False: no row of this kind and value can have a warning.
bool MayWarn(std::string_view kind, std::string_view value);

// One sentence for each name that leads nowhere. It begins with the field.
std::vector<std::string> WarningsOf(const KnownPolicy& policy, std::string_view kind, std::string_view id,
                                    std::string_view value);

}  // namespace aurora::admin
