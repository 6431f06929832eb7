#include "dataplane/snapshot/builder/builder.h"

#include <algorithm>

#include "dataplane/base/types/aliases.h"
#include "dataplane/base/types/effective_price.h"
#include "dataplane/guardrails/config/convert.h"
#include "dataplane/routing/auth/access.h"
#include "dataplane/snapshot/builder/kind_parts.h"
#include "dataplane/snapshot/builder/placeholder_key.h"
#include "dataplane/snapshot/builder/placeholders.h"
#include "dataplane/snapshot/builder/regions.h"
#include "dataplane/snapshot/builder/stale_secrets.h"
#include "dataplane/snapshot/builder/stored_objects.h"
#include "shared/base/status.h"
#include "shared/crypto/random.h"
#include "shared/fields/stored_form.h"
#include "shared/schema/kinds.h"

namespace aurora::snapshot {
namespace {

std::shared_ptr<const model::KeyShard> IndexByHash(const StringMap<std::vector<model::KeySecret>>& secrets_by_key) {
  auto index = std::make_shared<model::KeyShard>();
  for (const auto& [id, secrets] : secrets_by_key) {
    for (const model::KeySecret& secret : secrets) {
      index->emplace(secret.sha256, secret);
    }
  }
  return index;
}

}  // namespace

Builder::Builder(const std::vector<config::ProviderConfig>& environment,
                 crypto::SealKeys keys, bool stored_public_only, LimitPlacer* placer, std::string region)
    : keys_(std::move(keys)),
      stored_public_only_(stored_public_only),
      region_(std::move(region)),
      limits_(placer),
      environment_(environment) {
  std::sort(environment_.begin(), environment_.end(),
            [](const auto& a, const auto& b) { return a.name < b.name; });
}

void Builder::Apply(std::string_view kind, std::string_view id,
                    std::optional<std::string_view> resolved) {
  const auto* const row =
      std::find_if(kKindParts.begin(), kKindParts.end(), [kind](const KindPart& one) { return one.kind == kind; });
  switch (row == kKindParts.end() ? Part::kNone : row->part) {
    case Part::kKeys:
      ApplyKey(id, resolved);
      return;
    case Part::kLimits:
      limits_.ApplyShared(kind, id, resolved);
      return;
    case Part::kModelFacts:
      facts_.Apply(id, resolved);
      catalog_stale_ = true;
      return;
    case Part::kObjects:
      ApplyStoredObject(id, resolved, objects_);
      return;
    case Part::kObjectKeys:
      ApplyObjectKey(id, resolved, objects_);
      return;
    case Part::kSignOuts:
      sign_outs_.Apply(id, resolved);
      return;
    case Part::kBlocks:
      sign_outs_.ApplyBlock(id, resolved);
      return;
    case Part::kGuards:
      guards_stale_ = true;
      KeepRow(row->kind, id, resolved);
      return;
    case Part::kCatalogAndLimits:
      limits_.ApplyShared(kind, id, resolved);
      KeepRow(row->kind, id, resolved);
      return;
    case Part::kCatalog:
      KeepRow(row->kind, id, resolved);
      return;
    case Part::kNone:
      return;
  }
}

void Builder::KeepRow(std::string_view kind, std::string_view id, std::optional<std::string_view> resolved) {
  if (resolved) {
    // The stored form of a price shows what its omitted rates mean.
    rows_[kind].insert_or_assign(
        std::string(id), kind == schema::kPricing ? std::string(*resolved) : fields::FromStoredForm(kind, *resolved));
  } else {
    rows_[kind].erase(std::string(id));
  }
  catalog_stale_ = true;
}

model::KeyShard& Builder::MutableShard(uint8_t index) {
  auto& shard = shards_[index];
  if (shard == nullptr) {
    shard = std::make_shared<model::KeyShard>();
  } else if (!shard_private_[index]) {
    shard = std::make_shared<model::KeyShard>(*shard);  // copied, because the published shard must not change
  }
  shard_private_[index] = true;
  return *shard;
}

void Builder::SetReplacedSecrets(std::string_view id, std::vector<model::KeySecret> secrets) {
  if (!secrets.empty()) {
    replaced_of_key_.insert_or_assign(std::string(id), std::move(secrets));
    replaced_ = nullptr;
  } else if (!replaced_of_key_.empty() && replaced_of_key_.erase(id) > 0) {
    replaced_ = nullptr;
  }
}

void Builder::ApplyKey(std::string_view id, std::optional<std::string_view> resolved) {
  SetReplacedSecrets(id, {});
  const auto old = secrets_of_key_.find(id);
  if (old != secrets_of_key_.end()) {
    std::shared_ptr<const model::AuthKey> key;  // one for all its secrets
    for (const model::SecretHash& hash : old->second) {
      model::KeyShard& shard = MutableShard(hash[0]);
      if (const auto secret = shard.find(hash); secret != shard.end()) {
        key = std::move(secret->second.key);
        shard.erase(secret);
      }
    }
    if (key != nullptr) {
      jwt_keys_.Remove(*key);
      limits_.Gone(key->counted);
      limits_.CountApiKey(key->user_path, -1);
      objects_.CountApiKey(key->user_path, -1);
    }
    secrets_of_key_.erase(old);
  }
  if (!problems_.empty()) {
    problems_.erase("key " + std::string(id));
  }
  if (!resolved) {
    return;
  }
  auto converted = ConvertAuthKey(id, *resolved);
  if (!converted.ok()) {
    problems_["key " + std::string(id)] = Std(converted.status().message());
    return;
  }
  SetReplacedSecrets(id, std::move(converted->replaced));
  jwt_keys_.Add(converted->key, converted->secrets);
  if (!converted->secrets.empty()) {  // a key is found again by its secrets only, and so are its limits
    limits_.Add(converted->key);
    limits_.CountApiKey(converted->key->user_path, 1);
    objects_.CountApiKey(converted->key->user_path, 1);
  }
  auto& hashes = secrets_of_key_[std::string(id)];
  for (model::KeySecret& secret : converted->secrets) {
    hashes.push_back(secret.sha256);
    MutableShard(secret.sha256[0]).insert_or_assign(secret.sha256, std::move(secret));
  }
}

void Builder::Reserve(size_t keys) {
  secrets_of_key_.reserve(keys);
  // The hashes are uniform, so the mean plus a few standard deviations is enough for every shard.
  const size_t mean = keys / shards_.size();
  for (size_t i = 0; i < shards_.size(); ++i) {
    MutableShard(static_cast<uint8_t>(i)).reserve(mean + mean / 4 + 1);
  }
}

void Builder::Clear() {
  for (auto& shard : shards_) {
    if (shard != nullptr) {
      for (const auto& [hash, secret] : *shard) {
        limits_.Gone(secret.key->counted);
      }
    }
    shard = nullptr;
  }
  jwt_keys_.Clear();
  limits_.Clear();
  shard_private_.fill(false);
  secrets_of_key_.clear();
  replaced_of_key_.clear();
  replaced_ = nullptr;
  rows_.clear();
  facts_.Clear();
  objects_ = {};
  sign_outs_ = {};
  problems_.clear();
  catalog_stale_ = guards_stale_ = true;
}

void Builder::SetDiscovered(std::string_view provider, std::vector<DiscoveredModel> models) {
  // A server may report a size only now and then, as Ollama does while the model is loaded.
  for (const DiscoveredModel& model : models) {
    if (model.context_window > 0) {
      reported_windows_[std::string(provider) + "/" + model.id] = model.context_window;
    }
  }
  discovered_.insert_or_assign(std::string(provider), std::move(models));
  catalog_stale_ = true;
}

void Builder::SetToken(std::string_view account, std::string_view token) {
  std::string& known = tokens_[std::string(account)];
  catalog_stale_ = catalog_stale_ || known != token;
  known = token;
}

std::shared_ptr<const model::Snapshot> Builder::Build(uint64_t seq, std::string revision,
                                                       uint64_t epoch) {
  std::shared_ptr<const objects::Registry> registry = objects_.Build();
  catalog_stale_ = catalog_stale_ || registry_ == nullptr || ChangesCatalog(*registry_, *registry);
  if (registry_ == nullptr || registry_->polled_jobs() != registry->polled_jobs()) {
    limits_.SetJobs(HeldJobsOf(*registry));
  }
  registry_ = std::move(registry);

  if (catalog_stale_) {
    catalog_ = BuildCatalog();
    catalog_stale_ = false;
    sealed_with_other_ = 0;
    for (const auto& [kind, rows] : rows_) {
      for (const auto& [id, bytes] : rows) {
        sealed_with_other_ += CountSealedWithOther(kind, bytes, keys_.current.Reveal());
      }
    }
  }
  auto snapshot = std::make_shared<model::Snapshot>();
  snapshot->seq = seq;
  snapshot->epoch = epoch;
  snapshot->revision = std::move(revision);
  for (size_t i = 0; i < shards_.size(); ++i) {
    snapshot->key_shards[i] = shards_[i];
  }
  if (replaced_ == nullptr && !replaced_of_key_.empty()) {
    replaced_ = IndexByHash(replaced_of_key_);
  }
  snapshot->replaced_secrets = replaced_;
  snapshot->jwt_keys = jwt_keys_.Found();
  snapshot->catalog = catalog_;
  snapshot->objects = registry_;
  snapshot->sign_outs = sign_outs_.Build();
  if (const absl::Status placed = limits_.PlaceIn(*snapshot); !placed.ok()) {
    problems_["limits"] = Std(placed.message());
  } else {
    problems_.erase("limits");
  }
  shard_private_.fill(false);
  return snapshot;
}

std::shared_ptr<const model::Catalog> Builder::BuildCatalog() {
  std::erase_if(problems_, [](const auto& p) {
    return !p.first.starts_with("key ") && !p.first.starts_with("guardrail ") && !p.first.starts_with("workflow ");
  });
  auto catalog = std::make_shared<model::Catalog>();
  AddProviders(*catalog);
  catalog->facts = facts_.IndexFor(catalog->providers);
  AddCapacities(*catalog);
  AddModels(*catalog);
  AddAliases(*catalog);
  AddTunedModels(*registry_, *catalog);
  AddPlaceholders(*catalog, slots_.models);
  AddMcpServers(*catalog);
  catalog->session_keys = session_keys_;
  AddModelRules(*catalog);
  AddPrices(*catalog);
  if (guards_stale_) {
    BuildGuards();
    ++guards_number_;
    guards_stale_ = false;
  }
  catalog->placeholder_key = ChoosePlaceholderKey(rows_[schema::kPlaceholderKey]);
  catalog->guards = guards_;
  catalog->guards_number = guards_number_;
  return catalog;
}

void Builder::AddModelRules(model::Catalog& catalog) {
  for (const auto& [id, bytes] : rows_[schema::kModelOverride]) {
    if (auto o = ConvertOverride(bytes); o.ok()) {
      catalog.overrides.emplace(id, *std::move(o));
    } else {
      problems_["override " + id] = Std(o.status().message());
    }
  }
  policy::IndexOverrides(catalog);

  for (const auto& [path, bytes] : rows_[schema::kTeam]) {
    if (auto rules = ConvertTeamRules(bytes); rules.ok()) {
      catalog.team_rules.emplace(path, *std::move(rules));
    } else if (!absl::IsNotFound(rules.status())) {
      problems_["team " + path] = Std(rules.status().message());
    }
  }
}

void Builder::UseTokens(model::Provider& provider) const {
  for (model::Credential& credential : provider.credentials) {
    if (credential.account != nullptr) {
      const auto token = tokens_.find(credential.account->key);
      UseToken(token == tokens_.end() ? "" : token->second, provider, credential);
    }
  }
}

void Builder::AddMcpServers(model::Catalog& catalog) {
  auto servers = std::make_shared<mcp::Servers>();
  for (const auto& [name, bytes] : rows_[schema::kMcpServer]) {
    absl::StatusOr<mcp::Server> server = ConvertMcpServer(bytes, keys_, slots_);
    if (!server.ok()) {
      if (!absl::IsNotFound(server.status())) {
        problems_["MCP server " + name] = Std(server.status().message());
      }
      continue;
    }
    model::Provider& address = server->address;
    address.public_only = server->exchange.endpoint.public_only = stored_public_only_;
    UseTokens(address);
    if (!server->problem.empty()) {
      problems_["MCP server " + name] = server->problem;
      ++decrypt_errors_;
    } else if (server->as_person != mcp::AsPerson::kNo) {
      server->problem = mcp::kNeedsPerson;
    } else if (!address.credentials.empty() && address.credentials.front().header_lines.empty()) {
      server->problem = "needs an access token, which its token_url has not given to this node yet";
    }
    servers->list.push_back(*std::move(server));
  }
  catalog.mcp = servers->list.empty() ? nullptr : std::move(servers);
}

void Builder::AddCapacities(model::Catalog& catalog) {
  for (const auto& [name, bytes] : rows_[schema::kCapacity]) {
    if (auto capacity = ConvertCapacity(bytes); capacity.ok()) {
      catalog.capacities.push_back(*std::move(capacity));
    } else if (!absl::IsNotFound(capacity.status())) {
      problems_["capacity " + name] = Std(capacity.status().message());
    }
  }
}

void Builder::AddAliases(model::Catalog& catalog) {
  std::vector<model::Alias> patterns;
  for (const auto& [id, bytes] : rows_[schema::kAlias]) {
    std::string elsewhere;
    absl::StatusOr<model::Alias> alias = ConvertAlias(bytes, region_, &elsewhere);
    if (!alias.ok()) {
      problems_["alias " + id] = Std(alias.status().message());
      continue;
    }

    for (const model::Alias& rule : alias->rules) {
      catalog.has_size_rules |= rule.condition.above_input_tokens > 0;
    }
    if (!elsewhere.empty()) {
      catalog.elsewhere.insert_or_assign(id, std::move(elsewhere));
    }
    // Without a target it stays an alias, so that its name never leads to a model of the same name.
    if (alias->name.ends_with('*')) {
      patterns.push_back(*std::move(alias));
    } else {
      catalog.aliases.emplace(id, *std::move(alias));
    }
  }
  model::SetAliasPatterns(std::move(patterns), catalog);
}

// Compiles all patterns, so this runs only when a guardrail or workflow has changed.
void Builder::BuildGuards() {
  std::erase_if(problems_,
                [](const auto& p) { return p.first.starts_with("guardrail ") || p.first.starts_with("workflow "); });
  const auto server_of = [this](std::string_view guardrail, std::string_view url) {
    return ConvertWebhook(guardrail, url, stored_public_only_, slots_);
  };
  const guardspec::RemoteEnvironment environment{keys_, remote_cache_, server_of};
  std::vector<guard::GuardrailPtr> guardrails;
  for (const auto& [id, bytes] : rows_[schema::kGuardrail]) {
    if (auto guardrail = guardspec::ConvertGuardrail(bytes, environment); guardrail.ok()) {
      if (guardrail->service != nullptr && !guardrail->service->problem.empty()) {
        problems_["guardrail " + id] = guardrail->service->problem;
        decrypt_errors_ += guardrail->service->problem == guardspec::kUndecryptableHeader ? 1U : 0U;
      }
      guardrails.push_back(std::make_shared<const guard::Guardrail>(*std::move(guardrail)));
    } else {
      problems_["guardrail " + id] = Std(guardrail.status().message());
    }
  }
  std::vector<guard::Workflow> workflows;
  for (const auto& [scope, bytes] : rows_[schema::kWorkflowScope]) {
    if (auto workflow = guardspec::ConvertWorkflow(scope, bytes, rows_[schema::kWorkflow]); workflow.ok()) {
      workflows.push_back(*std::move(workflow));
    } else {
      problems_["workflow " + scope] = Std(workflow.status().message());
    }
  }
  guards_ = guardrails.empty() && workflows.empty()
                ? nullptr
                : std::make_shared<const guard::Policy>(std::move(guardrails), std::move(workflows),
                                                        crypto::RandomBytes(guard::CleanTexts::kSecretBytes));
}

void Builder::AddPrices(model::Catalog& catalog) {
  for (const auto& [id, bytes] : rows_[schema::kPricing]) {
    if (auto price = ConvertPrice(bytes); price.ok()) {
      catalog.prices[price->selector].push_back(price->price);
    } else {
      problems_["price " + id] = Std(price.status().message());
    }
  }
  for (auto& [selector, versions] : catalog.prices) {
    std::sort(versions.begin(), versions.end(), [](const model::Price& a, const model::Price& b) {
      return a.effective_from_s < b.effective_from_s;
    });
  }
  for (const model::Provider& provider : catalog.providers) {
    if (const model::PriceRegion region = model::PriceRegionOf(provider); region != model::PriceRegion::kGlobal) {
      catalog.price_regions.emplace(provider.name, region);
    }
  }
}

void Builder::AddProviders(model::Catalog& catalog) {
  const auto add = [&](std::string_view name, absl::StatusOr<model::Provider> provider) {
    if (provider.ok() && catalog.providers.size() == UINT16_MAX) {  // the bound of routing::Candidate
      provider = InvalidArgument("a node uses at most 65535 providers");
    }
    if (provider.ok()) {
      UseTokens(*provider);
      provider->hosting = HostingOf(*provider, hosting_);
      catalog.has_client_credentials = catalog.has_client_credentials || provider->client_credential;
      catalog.provider_by_name.emplace(provider->name,
                                       static_cast<uint32_t>(catalog.providers.size()));
      catalog.providers.push_back(*std::move(provider));
    } else if (!absl::IsNotFound(provider.status())) {  // NotFound: the provider is disabled on purpose
      problems_["provider " + std::string(name)] = Std(provider.status().message());
      decrypt_errors_ += absl::IsFailedPrecondition(provider.status()) ? 1U : 0U;
    }
  };
  StringSet shadowed;
  for (const config::ProviderConfig& config : environment_) {
    // An administrator's decision to stop a provider holds on every node, whatever its variables are.
    const auto stored = rows_[schema::kProvider].find(config.name);
    if (stored != rows_[schema::kProvider].end() && IsDisabledProvider(stored->second)) {
      continue;
    }
    shadowed.insert(config.name);
    add(config.name, ConvertProvider(config, slots_));
  }
  for (const auto& [name, bytes] : rows_[schema::kProvider]) {
    if (!shadowed.contains(name) && !IsElsewhere(bytes, region_, catalog.elsewhere)) {
      absl::StatusOr<model::Provider> provider = ConvertProvider(bytes, keys_, slots_);
      if (provider.ok()) {
        provider->public_only = stored_public_only_;
      }
      add(name, std::move(provider));
    }
  }
}

int64_t Builder::ReportedWindow(const model::Provider& provider, std::string_view model) const {
  const auto found = reported_windows_.find(std::string(provider.name).append("/").append(model));
  return found == reported_windows_.end() ? 0 : found->second;
}

// What the operator has registered counts before what the server reports, and that before the catalog.
void Builder::AddFacts(model::Catalog& catalog, model::Model& m) {
  const std::shared_ptr<const model::Facts> registered = std::move(m.facts);
  const model::Provider& provider = catalog.providers[m.provider_index];
  m.facts = catalog.facts->Find(provider, m.base_model.empty() ? m.upstream_id : m.base_model);
  if (const int64_t window = ReportedWindow(provider, m.upstream_id); window > 0) {
    auto reported = std::make_shared<model::Facts>(m.facts == nullptr ? model::Facts{} : *m.facts);
    reported->context_window = window;
    m.facts = std::move(reported);
  }
  if (registered != nullptr) {
    auto both = std::make_shared<model::Facts>(m.facts == nullptr ? model::Facts{} : *m.facts);
    both->context_window = registered->context_window > 0 ? registered->context_window : both->context_window;
    both->output_max = registered->output_max > 0 ? registered->output_max : both->output_max;
    both->input_modalities =
        registered->input_modalities.empty() ? both->input_modalities : registered->input_modalities;
    m.facts = std::move(both);
  }
  if (m.facts != nullptr) {
    m.output_max = m.facts->output_max;
  }
}

void Builder::AddModel(model::Catalog& catalog, uint32_t provider_index, model::Model m,
                       std::span<const std::string> overrides) {
  const std::string qualified = catalog.providers[provider_index].name + "/" + m.id;
  const auto index = static_cast<uint32_t>(catalog.models.size());
  if (!catalog.model_by_qualified_name.emplace(qualified, index).second) {
    return;  // registered models come first and take precedence over discovered ones
  }
  m.slot = slots_.models.Of(qualified);
  m.provider_index = provider_index;

  // The modalities of a stored model take precedence over what its name suggests, but not over its own overrides.
  std::vector<std::string> own_overrides;
  if (m.facts != nullptr && !m.facts->input_modalities.empty()) {
    own_overrides = {"image_input=unknown", "audio_input=unknown", "video_input=unknown", "document_input=unknown"};
  }
  own_overrides.insert(own_overrides.end(), overrides.begin(), overrides.end());

  AddFacts(catalog, m);
  const model::Provider& owner = catalog.providers[provider_index];
  m.capacity = catalog.FindCapacity(owner.name, m.id);
  m.capabilities = provider::CapabilitiesOf(
      owner.type, m.base_model.empty() ? m.upstream_id : m.base_model,
      {.catalog_levels = m.facts == nullptr ? std::span<const std::string>() : m.facts->reasoning_levels,
       .provider_overrides = owner.capability_overrides,
       .model_overrides = own_overrides});
  catalog.models_by_name[m.id].push_back(index);
  catalog.models.push_back(std::move(m));
}

void Builder::AddModels(model::Catalog& catalog) {
  for (const auto& [id, bytes] : rows_[schema::kModel]) {
    auto registered = ConvertModel(bytes);
    if (!registered.ok()) {
      problems_["model " + id] = Std(registered.status().message());
      continue;
    }
    const auto provider = catalog.provider_by_name.find(registered->provider);
    if (provider == catalog.provider_by_name.end()) {
      if (const auto region = catalog.elsewhere.find(registered->provider + "/"); region != catalog.elsewhere.end()) {
        catalog.elsewhere.emplace(registered->model.id, std::string(region->second));
      }
      continue;  // disabled, misspelt or not there yet: the control plane warns of it, and nothing here is damaged
    }
    AddModel(catalog, provider->second, std::move(registered->model), registered->capability_overrides);
  }
  for (uint32_t i = 0; i < catalog.providers.size(); ++i) {
    const model::Provider& provider = catalog.providers[i];
    for (const std::string& id : provider.models) {
      model::Model m;
      m.id = m.upstream_id = id;
      AddModel(catalog, i, std::move(m));
    }
    const auto discovered = discovered_.find(provider.name);
    if (provider.models.empty() && discovered != discovered_.end()) {
      for (const DiscoveredModel& d : discovered->second) {
        model::Model m;
        m.id = m.upstream_id = d.id;
        m.created_s = d.created_s;
        AddModel(catalog, i, std::move(m));
      }
    }
  }
  // Candidates for a model name are in the order of providers: those from the environment first, then stored ones.
  for (auto& [name, indices] : catalog.models_by_name) {
    std::stable_sort(indices.begin(), indices.end(), [&](uint32_t a, uint32_t b) {
      return catalog.models[a].provider_index < catalog.models[b].provider_index;
    });
  }
}

}  // namespace aurora::snapshot
