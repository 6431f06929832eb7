// PolicyWiring: loads the policy and publishes each snapshot to the loops (docs/internals/change-path.md). It also runs
// what feeds into a snapshot: the discovery of models, and the access tokens of providers.
// Thread: the main thread. The reader, the discovery, the token keeper and the commit watch each have their own, and
// call each other through this object. Errors: logged, and shown in /readyz. Always: a loaded policy stays in effect
// until another one is loaded; no snapshot is freed on a loop.
#pragma once

#include <filesystem>
#include <memory>
#include <mutex>
#include <string>
#include <tuple>
#include <vector>

#include "dataplane/limits/driver/driver.h"
#include "dataplane/main/commit_watch.h"
#include "dataplane/main/process_metrics.h"
#include "dataplane/main/published_snapshots.h"
#include "dataplane/main/workers.h"
#include "dataplane/routing/reach/view.h"
#include "dataplane/server/probes/ops.h"
#include "dataplane/snapshot/builder/discovery.h"
#include "dataplane/snapshot/builder/reader.h"
#include "dataplane/snapshot/builder/token_keeper.h"
#include "dataplane/telemetry/metering/writer.h"
#include "shared/config/config.h"
#include "shared/rolepage/data_page.h"

namespace aurora::server {

class PolicyWiring {
 public:
  // All of these outlive it.
  struct Deps {
    const config::Config& config;
    const rolepage::DataPage& page;
    const Workers& workers;
    PublishedSnapshots& snapshots;
    limits::Driver& limits;
    metering::Writer& writer;
    probes::Ops& ops;
    ProcessMetrics& metrics;
  };

  PolicyWiring(const Deps& deps, std::vector<std::string> jwt_keys, snapshot::HostingFindings hosting);
  ~PolicyWiring();
  PolicyWiring(const PolicyWiring&) = delete;
  PolicyWiring& operator=(const PolicyWiring&) = delete;

  // Hands unused snapshots back to the reader's thread. Call this on every tick.
  void RetireSnapshots();
  // Puts the keys of providers into effect whose files were reloaded. Call this on every tick.
  void FollowKeyFiles();
  // Call this once a second. It wakes the reader if aurora.db was written, replaced or deleted, or the clock has
  // jumped.
  void WatchFile();
  // True until every provider's models and access token have been requested once.
  bool discovering() const { return !discovery_->first_round_done() || !tokens_->first_round_done(); }
  // Returns the providers that are left out of the policy because this node cannot load them.
  reach::Names UnusableProviders() const;
  // Returns the providers and MCP servers for none of whose credentials an access token can be fetched, with an error.
  reach::ByName<std::string> ProvidersWithoutToken(const model::Catalog& catalog) const;
  snapshot::Reader& reader() { return *reader_; }

 private:
  struct KeyFile {
    std::string provider;
    std::shared_ptr<const config::SecretFile> file;
    uint64_t version = 0;  // the one in effect
  };

  std::string WithNetworkHint(const std::string& error) const;
  snapshot::DiscoveryOptions DiscoveryOptions();
  snapshot::TokenKeeperOptions TokenOptions();
  void StartReader(std::vector<std::string> jwt_keys);
  void Published(std::shared_ptr<const model::Snapshot> snapshot);
  void PolicyState(const snapshot::ReaderState& state);
  void NoteServer(const model::Provider& provider, bool is_known_server);
  void NoteUnusableProviders(const snapshot::ReaderState& state);

  const config::Config& config_;
  const Workers& workers_;
  PublishedSnapshots& snapshots_;
  limits::Driver& limits_;
  metering::Writer& writer_;
  probes::Ops& ops_;
  ProcessMetrics& metrics_;
  snapshot::ReaderState logged_;  // as the log has it; of the reader's thread
  std::vector<KeyFile> key_files_;
  // The times of aurora.db and its journal, and the quarter of an hour, at the last WatchFile.
  std::tuple<std::filesystem::file_time_type, std::filesystem::file_time_type, int64_t> watched_;
  mutable std::mutex mutex_;
  reach::Names unusable_providers_;    // guarded by mutex_
  snapshot::HostingFindings hosting_;  // guarded by mutex_
  std::unique_ptr<snapshot::Discovery> discovery_;
  std::unique_ptr<snapshot::TokenKeeper> tokens_;
  std::unique_ptr<snapshot::Reader> reader_;  // the main thread writes it, and others read it, under mutex_
  std::unique_ptr<CommitWatch> commit_watch_;
};

}  // namespace aurora::server
