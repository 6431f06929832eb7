// Builder: makes the next Snapshot from changed policy and copies only what changed.
// Source: docs/internals/architecture.md.
// Thread: the reader thread. Use: call Apply for every changed (kind, id) and SetDiscovered when a provider has
// answered, then Build.
// Bounds: a changed key copies one of 256 shards; any other change rebuilds the catalog. Errors: none; policy that
// cannot be used here is left out and named in problems(). Always: equal inputs give equal content, whatever the order
// of Apply.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "dataplane/base/types/snapshot.h"
#include "dataplane/guardrails/remote_cache/cache.h"
#include "dataplane/limits/config/limits.h"
#include "dataplane/objects/registry/registry.h"
#include "dataplane/snapshot/builder/convert.h"
#include "dataplane/snapshot/builder/hosting.h"
#include "dataplane/snapshot/builder/jwt_keys.h"
#include "dataplane/snapshot/builder/model_facts.h"
#include "dataplane/snapshot/builder/sign_outs.h"
#include "dataplane/snapshot/builder/slots.h"
#include "shared/config/provider.h"
#include "shared/crypto/seal.h"

namespace aurora::snapshot {

struct DiscoveredModel {
  std::string id;
  int64_t created_s = 0;
  bool of_known_server = false;  // IsOwnerOfKnownServer
  std::string owner = {};
  int64_t context_window = 0;  // as the server reports it; 0: it does not
  int64_t retires_s = 0;       // Unix time; 0: the provider has announced none
  std::string successor = {};
};

class Builder {
 public:
  // `stored_public_only`: stored providers may not use private addresses. Providers from the environment may, because
  // the operator has configured them. `placer`: counts limits; null: they are not counted. `region`: this node's.
  Builder(const std::vector<config::ProviderConfig>& environment, crypto::SealKeys keys,
          bool stored_public_only = false, LimitPlacer* placer = nullptr, std::string region = "");

  // `resolved` absent = nothing is in force (deleted). Unknown kinds are ignored.
  void Apply(std::string_view kind, std::string_view id, std::optional<std::string_view> resolved);
  // Removes all stored policy, before a full load from another file. Providers from the environment and discovered
  // lists stay.
  void Clear();

  // Names or ids of the API keys for which JSON web tokens count. Call it before Apply.
  void SetJwtKeys(const std::vector<std::string>& keys) { jwt_keys_ = JwtKeys(keys); }
  // Reserves room for this many keys. Call it before Apply.
  void Reserve(size_t keys);

  void SetDiscovered(std::string_view provider, std::vector<DiscoveredModel> models);
  void SetHosting(HostingFindings findings) {
    hosting_ = std::move(findings);
    catalog_stale_ = true;
  }
  // The latest access token of an account (model::TokenAccount::key).
  void SetToken(std::string_view account, std::string_view token);
  // Replaces the key of a provider from the environment.
  void SetApiKey(std::string_view provider, const crypto::Secret& key) {
    for (config::ProviderConfig& config : environment_) {
      if (config.name == provider) {
        config.api_key = key;
        catalog_stale_ = true;
      }
    }
  }
  // See Limits::SetTime.
  bool SetTime(int64_t unix_s) { return limits_.SetTime(unix_s); }
  int64_t import_ends_s() const { return limits_.import_ends_s(); }

  // Returns the next Snapshot, which shares unchanged parts with the last one.
  std::shared_ptr<const model::Snapshot> Build(uint64_t seq, std::string revision, uint64_t epoch = 0);

  // The providers in force, for discovery. Valid after Build.
  const std::shared_ptr<const model::Catalog>& catalog() const { return catalog_; }
  // By name: everything that was left out, and why.
  const std::map<std::string, std::string>& problems() const { return problems_; }
  // Number of failed attempts to decrypt a credential.
  uint64_t decrypt_errors() const { return decrypt_errors_; }
  // Number of stored credentials that were encrypted with another key than the present one, whether they can be
  // decrypted or not. Valid after Build.
  uint64_t sealed_with_other() const { return sealed_with_other_; }

 private:
  void ApplyKey(std::string_view id, std::optional<std::string_view> resolved);
  // `kind` must be one of the constants of shared/schema/kinds.h.
  void KeepRow(std::string_view kind, std::string_view id, std::optional<std::string_view> resolved);
  model::KeyShard& MutableShard(uint8_t index);
  void SetReplacedSecrets(std::string_view id, std::vector<model::KeySecret> secrets);
  std::shared_ptr<const model::Catalog> BuildCatalog();
  void AddProviders(model::Catalog& catalog);
  void AddMcpServers(model::Catalog& catalog);
  void UseTokens(model::Provider& provider) const;
  void AddCapacities(model::Catalog& catalog);
  void AddAliases(model::Catalog& catalog);
  void AddModels(model::Catalog& catalog);
  void AddModelRules(model::Catalog& catalog);
  void AddPrices(model::Catalog& catalog);
  void BuildGuards();
  void AddFacts(model::Catalog& catalog, model::Model& m);
  int64_t ReportedWindow(const model::Provider& provider, std::string_view model) const;
  void AddModel(model::Catalog& catalog, uint32_t provider_index, model::Model m,
                std::span<const std::string> overrides = {});

  Slots slots_;
  const crypto::SealKeys keys_;
  const std::shared_ptr<const crypto::SealKeys> session_keys_ = SessionKeysOf(keys_);
  const bool stored_public_only_;
  const std::string region_;
  Limits limits_;
  std::vector<config::ProviderConfig> environment_;  // by name

  JwtKeys jwt_keys_{{}};
  StringMap<absl::InlinedVector<model::SecretHash, 1>> secrets_of_key_;
  std::array<std::shared_ptr<model::KeyShard>, 256> shards_;
  std::array<bool, 256> shard_private_{};  // the shard was copied since the last Build
  StringMap<std::vector<model::KeySecret>> replaced_of_key_;
  std::shared_ptr<const model::KeyShard> replaced_;  // all of those; null: it must be built again

  // By kind, then id: the resolved bytes. The outer keys are the constants of shared/schema/kinds.h.
  std::map<std::string_view, std::map<std::string, std::string, std::less<>>> rows_;
  std::shared_ptr<const guard::Policy> guards_;
  const std::shared_ptr<remote_guard::Cache> remote_cache_ =
      remote_guard::MakeCache();  // outlives changes of the policy
  bool guards_stale_ = false;
  uint64_t guards_number_ = 0;
  std::map<std::string, std::vector<DiscoveredModel>, std::less<>> discovered_;
  StringMap<int64_t> reported_windows_;  // of discovered_, by "provider/model"
  HostingFindings hosting_;
  ModelFacts facts_;
  objects::RegistryBuilder objects_;
  std::shared_ptr<const objects::Registry> registry_;  // of the latest snapshot
  SignOutBuilder sign_outs_;
  std::map<std::string, std::string, std::less<>> tokens_;  // by account
  std::shared_ptr<const model::Catalog> catalog_;
  bool catalog_stale_ = true;
  std::map<std::string, std::string> problems_;
  uint64_t decrypt_errors_ = 0;
  uint64_t sealed_with_other_ = 0;
};

}  // namespace aurora::snapshot
