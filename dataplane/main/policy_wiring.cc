#include "dataplane/main/policy_wiring.h"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <functional>
#include <utility>

#include "dataplane/base/types/network_hint.h"
#include "dataplane/main/failover_wiring.h"
#include "dataplane/main/hosting_survey.h"
#include "dataplane/main/policy_services.h"
#include "dataplane/main/provider_wiring.h"
#include "dataplane/telemetry/metering/earlier_run.h"
#include "shared/config/secret_file.h"
#include "shared/log/log.h"
#include "shared/time_zone/time_zone.h"

namespace aurora::server {

PolicyWiring::PolicyWiring(const Deps& deps, std::vector<std::string> jwt_keys, snapshot::HostingFindings hosting)
    : config_(deps.config),
      workers_(deps.workers),
      snapshots_(deps.snapshots),
      limits_(deps.limits),
      writer_(deps.writer),
      ops_(deps.ops),
      metrics_(deps.metrics),
      hosting_(std::move(hosting)) {
  for (const config::ProviderConfig& provider : config_.providers) {
    if (auto file = config::FindApiKeyFile(config_, provider); file != nullptr) {
      key_files_.push_back({provider.name, std::move(file)});
    }
  }
  ops_.SetDiscovering(true);
  discovery_ = std::make_unique<snapshot::Discovery>(DiscoveryOptions());
  tokens_ = std::make_unique<snapshot::TokenKeeper>(TokenOptions());
  StartReader(std::move(jwt_keys));
  commit_watch_ = std::make_unique<CommitWatch>(deps.page, [this] {
    const std::lock_guard lock(mutex_);
    reader_->Look();
  });
}

PolicyWiring::~PolicyWiring() {
  commit_watch_.reset();
  std::unique_ptr<snapshot::Reader> reader;
  {
    const std::lock_guard lock(mutex_);
    reader = std::move(reader_);
  }
  reader.reset();  // before the discovery and the token keeper, because it calls both
  discovery_.reset();
  tokens_.reset();
}

void PolicyWiring::RetireSnapshots() {
  for (std::shared_ptr<const model::Snapshot>& unused : snapshots_.TakeUnused()) {
    reader_->Retire(std::move(unused));
  }
  if (const std::shared_ptr<const model::Snapshot> oldest = snapshots_.Oldest(); oldest != nullptr) {
    limits_.Reclaim(oldest->limits_generation);
  }
}

void PolicyWiring::FollowKeyFiles() {
  for (KeyFile& key : key_files_) {
    if (const uint64_t version = key.file->version(); std::exchange(key.version, version) != version) {
      reader_->SetApiKey(key.provider, key.file->value());
    }
  }
}

void PolicyWiring::WatchFile() {
  const std::string path = config_.storage.state_dir + "/aurora.db";
  std::error_code missing;
  const std::tuple now(std::filesystem::last_write_time(path, missing),
                       std::filesystem::last_write_time(path + "-wal", missing), std::time(nullptr) / tz::kOffsetStepS);
  if (std::exchange(watched_, now) != now) {
    reader_->Look();
  }
}

reach::Names PolicyWiring::UnusableProviders() const {
  const std::lock_guard lock(mutex_);
  return unusable_providers_;
}

reach::ByName<std::string> PolicyWiring::ProvidersWithoutToken(const model::Catalog& catalog) const {
  reach::ByName<size_t> failing;
  reach::ByName<std::string> errors;
  for (const snapshot::JobReport& job : tokens_->reports()) {
    const model::Provider* const server = job.error.empty() ? nullptr : FindServer(catalog, job.provider);
    if (server != nullptr && ++failing[job.provider] == server->credentials.size()) {
      errors[job.provider] = job.error;
    }
  }
  return errors;
}

void PolicyWiring::NoteUnusableProviders(const snapshot::ReaderState& state) {
  constexpr std::string_view kPrefix = "provider ";
  const std::lock_guard lock(mutex_);
  unusable_providers_.clear();
  for (const auto& [what, why] : state.problems) {
    if (what.starts_with(kPrefix)) {
      unusable_providers_.insert(what.substr(kPrefix.size()));
    }
  }
}

std::string PolicyWiring::WithNetworkHint(const std::string& error) const {
  const bool timed_out = error.find("timed out") != std::string::npos;
  return config_.in_kubernetes && timed_out ? error + "; " + std::string(model::kNetworkPolicyHint) : error;
}

void PolicyWiring::StartReader(std::vector<std::string> jwt_keys) {
  snapshot::ReaderOptions options;
  options.path = config_.storage.state_dir + "/aurora.db";
  options.environment = config_.providers;
  options.encryption_key = {config_.storage.encryption_key, config_.storage.encryption_key_previous};
  options.stored_public_only = !config_.admin.allow_private_networks;
  options.placer = &limits_;
  options.region = config_.cluster.region;
  options.jwt_keys = std::move(jwt_keys);
  options.hosting = hosting_;  // Discovery begins with the reader's first snapshot.
  // A failover must not depend on an announcement. Otherwise WatchFile notices what is not announced.
  options.announced_poll_every = NeedsLease(config_.cluster) ? Duration::Millis(100) : Duration::Seconds(10);
  options.publish = [this](std::shared_ptr<const model::Snapshot> s) { Published(std::move(s)); };
  options.on_state = [this](const snapshot::ReaderState& state) { PolicyState(state); };
  auto reader = std::make_unique<snapshot::Reader>(std::move(options));
  // The lists of earlier runs are used until the providers respond.
  if (auto known = metering::LoadDiscovered(config_.storage.state_dir + "/traffic.db"); known.ok()) {
    for (metering::DiscoveredList& list : *known) {
      std::vector<snapshot::DiscoveredModel> models;
      models.reserve(list.models.size());
      for (std::string& name : list.models) {
        models.push_back({.id = std::move(name), .created_s = 0});
      }
      reader->SetDiscovered(std::move(list.provider), std::move(models));
    }
  }
  const std::lock_guard lock(mutex_);
  reader_ = std::move(reader);
  if (!hosting_.known_servers.empty()) {  // A provider may have responded already.
    reader_->SetHosting(hosting_);
  }
}

// Runs on the discovery's thread.
void PolicyWiring::NoteServer(const model::Provider& provider, bool is_known_server) {
  const std::string server = snapshot::ServerOf(provider);
  std::unique_lock lock(mutex_);
  const bool changed =
      is_known_server ? hosting_.known_servers.insert(server).second : hosting_.known_servers.erase(server) > 0;
  if (!changed) {
    return;
  }
  const snapshot::HostingFindings findings = hosting_;
  if (reader_ != nullptr) {
    reader_->SetHosting(findings);
  }
  lock.unlock();
  StoreHosting(config_, findings);
}

// Runs on the reader's thread.
void PolicyWiring::Published(std::shared_ptr<const model::Snapshot> snapshot) {
  for (const auto& worker : workers_.all()) {
    worker->Publish(snapshot);
  }
  discovery_->SetCatalog(snapshot->catalog);
  tokens_->SetCatalog(snapshot->catalog);
  workers_.source().SetRevision(snapshot->revision);
  workers_.source().SetCatalog(snapshot->catalog);
  workers_.source().SetLoaded(
      std::chrono::duration_cast<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch()).count());
  ops_.SetPolicyProblem("");
  if (snapshots_.Latest() == nullptr) {
    log::Info("policy loaded", {{"seq", snapshot->seq}, {"providers", snapshot->catalog->providers.size()}});
  }
  snapshots_.Add(std::move(snapshot));
}

// Runs on the reader's thread, at each change. While a policy is loaded, a problem does not remove it. So a problem
// makes the node unready only while there is no policy.
void PolicyWiring::PolicyState(const snapshot::ReaderState& state) {
  const auto missing = [](const auto& from, const auto& problem) {
    return std::find(from.begin(), from.end(), problem) == from.end();
  };
  for (const auto& problem : state.problems) {
    if (missing(logged_.problems, problem)) {
      log::Warn("policy left out", {{"what", problem.first}, {"why", problem.second}});
    }
  }
  for (const auto& problem : logged_.problems) {
    if (missing(state.problems, problem)) {
      log::Info("policy is no longer left out for this reason", {{"what", problem.first}, {"why", problem.second}});
    }
  }
  const bool same = state.file == logged_.file && state.detail == logged_.detail;
  const bool read = state.file == snapshot::FileState::kOk;
  if (!same && read) {
    log::Info("the policy file can be read");
  } else if (!same && state.file == snapshot::FileState::kMissing && snapshots_.Latest() == nullptr) {
    log::Info("waiting for the policy file", {{"detail", state.detail}});  // as on every first start
  } else if (!same) {
    log::Warn(snapshots_.Latest() == nullptr ? "the policy file cannot be read"
                                             : "the policy file cannot be read; the last loaded policy stays in effect",
              {{"state", snapshot::ToString(state.file)}, {"detail", state.detail}});
  }
  if (!same && state.file == snapshot::FileState::kMissing) {
    log::Info("a control plane with the same state directory creates the policy file; `aurora run` starts both");
  }
  logged_ = state;
  NoteUnusableProviders(state);
  metrics_.SetPolicyOk(read);
  metrics_.SetLeftOut(state.problems.size());
  metrics_.SetDecryptErrors(state.decrypt_errors);
  metrics_.SetSealedWithOther(state.sealed_with_other);
  if (read) {
    ops_.SetPolicyWarning("");
    return;
  }
  const std::string problem = std::string(snapshot::ToString(state.file)) + ": " + state.detail;
  snapshots_.Latest() == nullptr ? ops_.SetPolicyProblem(problem) : ops_.SetPolicyWarning(problem);
}

snapshot::TokenKeeperOptions PolicyWiring::TokenOptions() {
  snapshot::TokenKeeperOptions options;
  options.via = ProxyFor(config_);
  options.on_token = [this](const std::string& account, const std::string& token) {
    const std::lock_guard lock(mutex_);
    if (reader_ != nullptr) {
      reader_->SetToken(account, token);
    }
  };
  options.on_change = [this](const std::string& provider, const std::string& error) {
    error.empty() ? log::Info("a provider's access token can be fetched again", {{"provider", provider}})
                  : log::Warn("a provider's access token cannot be fetched",
                              {{"provider", provider}, {"why", WithNetworkHint(error)}});
  };
  return options;
}

snapshot::DiscoveryOptions PolicyWiring::DiscoveryOptions() {
  snapshot::DiscoveryOptions discovery;
  discovery.on_models = [this](const std::string& provider, const std::vector<snapshot::DiscoveredModel>& models) {
    std::vector<std::string> names;
    names.reserve(models.size());
    std::vector<metering::ListedRetirement> retirements;
    for (const snapshot::DiscoveredModel& m : models) {
      names.push_back(m.id);
      if (m.retires_s > 0) {
        retirements.push_back({m.id, m.retires_s, m.successor});
      }
    }
    writer_.SaveDiscovered(provider, std::move(names), std::move(retirements));
    const std::lock_guard lock(mutex_);
    if (reader_ != nullptr) {
      reader_->SetDiscovered(provider, models);
    }
  };
  discovery.on_server = std::bind_front(&PolicyWiring::NoteServer, this);
  discovery.via = ProxyFor(config_);
  discovery.on_change = [this](const snapshot::ProviderDiscovery& list) {
    list.error.empty() ? log::Info("a provider's list of models can be read again",
                                   {{"provider", list.provider}, {"models", list.models}})
                       : log::Warn("a provider's list of models cannot be read",
                                   {{"provider", list.provider}, {"why", WithNetworkHint(list.error)}});
  };
  discovery.on_failing = [this](const std::vector<snapshot::ProviderDiscovery>& failing) {
    std::vector<metering::ListError> errors;
    errors.reserve(failing.size());
    for (const snapshot::ProviderDiscovery& list : failing) {
      errors.push_back({list.provider, WithNetworkHint(list.error)});
    }
    writer_.SaveListErrors(std::move(errors));
  };
  return discovery;
}

}  // namespace aurora::server
