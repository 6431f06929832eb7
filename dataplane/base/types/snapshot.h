// Snapshot: all policy that requests need; immutable and shared by all loops.
// Source: docs/internals/architecture.md. Thread: built on the reader thread, then read-only; each loop has its own
// pointer.
// Memory: the keys are divided into 256 shards. Snapshots share unchanged shards, so a changed key copies only one
// shard.
// Always: `seq` never decreases from one published Snapshot to the next.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/counted_limit.h"
#include "dataplane/base/types/derived_prices.h"
#include "dataplane/base/types/price.h"
#include "dataplane/base/types/types.h"
#include "shared/base/string_map.h"

namespace aurora::guard {
class Policy;  // guardrails and workflows (dataplane/guardrails/engine/policy.h)
}

namespace aurora::crypto {
struct SealKeys;
}

namespace aurora::mcp {
struct Servers;  // dataplane/routing/mcp/servers.h
}

namespace aurora::objects {
class Registry;  // the owners of stored objects (dataplane/objects/registry/registry.h)
}

namespace aurora::signin {
struct SignOuts;  // shared/signin/sign_out.h
}

namespace aurora::model {

struct SecretHashHash {
  size_t operator()(const SecretHash& h) const {
    size_t v = 0;  // the hash is distributed evenly, so any part of it will do
    __builtin_memcpy(&v, h.data() + 8, sizeof v);
    return v;
  }
};

using KeyShard = absl::flat_hash_map<SecretHash, KeySecret, SecretHashHash>;

class FactsIndex;  // dataplane/base/types/facts.h

// A model that a fine-tuning job has made, or that an administrator has assigned to a team.
struct TunedModel {
  std::string provider;
  std::string team;  // a user path; "": the keys without a team
};

// The parts that change rarely. If any of them changes, the whole Catalog is replaced.
struct Catalog {
  // first those from the environment, then the stored ones, each by name; models resolve in this order
  std::vector<Provider> providers;
  StringMap<uint32_t> provider_by_name;
  std::vector<Model> models;
  StringMap<uint32_t> model_by_qualified_name;          // "provider/id"
  StringMap<std::vector<uint32_t>> models_by_name;      // "id" -> indices, in provider order
  StringMap<Alias> aliases;                             // those with exact names; see FindAlias
  std::vector<AliasPattern> alias_patterns;             // sorted by the text before the '*'
  StringMap<Override> overrides;
  // The selectors of the overrides that may know a model under another name (policy::IndexOverrides).
  absl::flat_hash_map<uint64_t, std::vector<std::string>> overrides_by_family;
  StringMap<TeamRules> team_rules;  // by path, only of the teams that have any
  // What only nodes of other regions use: "provider/", the names of its models, aliases. The value says which regions.
  StringMap<std::string> elsewhere;
  Prices prices;  // those that the operator has stored
  StringMap<PriceRegion> price_regions;  // of the providers whose URL shows one
  DerivedPrices derived_prices;
  std::shared_ptr<const FactsIndex> facts;  // also of models that no provider lists; null: none are known
  bool has_client_credentials = false;  // some provider has `client_credential`
  bool has_size_rules = false;          // some rule of an alias depends on the size of a request
  std::shared_ptr<const guard::Policy> guards;  // null: there are neither guardrails nor workflows
  std::shared_ptr<const mcp::Servers> mcp;      // null: there are no MCP servers
  // Encrypt what clients hold for a while and may bring to any node: MCP session ids and Realtime secrets.
  std::shared_ptr<const crypto::SealKeys> session_keys;
  std::string placeholder_key;  // guardrails hash values into placeholders with it
  uint64_t guards_number = 0;  // another one for each change of `guards`
  std::vector<Capacity> capacities;  // sorted by name
  bool has_teams = false;            // some API key has a user path
  StringMap<std::vector<TunedModel>> tuned_models;  // by their names in lower case; empty without teams

  // The index of the capacity with the most specific pattern for this model, or kNoCapacity.
  uint32_t FindCapacity(std::string_view provider, std::string_view model) const;
};

class Snapshot {
 public:
  uint64_t epoch = 0;  // epoch of the control plane's history in which `seq` counts
  uint64_t seq = 0;  // the last change entry of aurora.db that this snapshot contains
  std::string revision;
  std::array<std::shared_ptr<const KeyShard>, 256> key_shards;
  std::shared_ptr<const KeyShard> replaced_secrets;  // Rotations have ended them. Null: there are none.
  std::shared_ptr<const StringMap<SecretHash>> jwt_keys;  // for which JSON web tokens count (server.jwt.keys); or null
  std::shared_ptr<const Catalog> catalog;
  std::shared_ptr<const SharedLimits> shared_limits;  // null: there are none
  std::shared_ptr<const objects::Registry> objects;   // null: stored objects are not isolated
  std::shared_ptr<const signin::SignOuts> sign_outs;  // null: nobody has been signed out
  uint32_t limits_generation = 0;  // of quota::Keeper::SetLimits
  bool counts = false;  // some key has a limit or a budget, and this process counts them

  // Null: there is no such secret. The caller must still check `enabled` and the expiry of key and secret.
  const KeySecret* FindKey(const SecretHash& sha256) const {
    const auto& shard = key_shards[sha256[0]];
    if (shard == nullptr) {
      return nullptr;
    }
    const auto it = shard->find(sha256);
    return it == shard->end() ? nullptr : &it->second;
  }
};

}  // namespace aurora::model
