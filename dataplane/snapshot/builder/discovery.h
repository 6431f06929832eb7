// Discovery: asks each provider without a configured list which models it serves, and each self-hosted one for their
// context sizes, at start and then hourly. After a failure the last good list stays.
// Thread: that of a JobThread, callbacks included. The other functions may be called from any thread.
// Units: readiness waits at most 5 s for the first round. Errors: reported for each provider in state(), never fatal.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "dataplane/base/types/snapshot.h"
#include "dataplane/snapshot/builder/builder.h"
#include "dataplane/snapshot/builder/discovery_http.h"
#include "dataplane/snapshot/builder/job_thread.h"
#include "shared/base/time.h"

namespace aurora::snapshot {

// False for a type that has no list to ask for, and where a list was configured.
bool CanDiscover(const model::Provider& provider);
std::string ModelListPath(const model::Provider& provider);
// At most kModelsMax models.
inline constexpr size_t kModelsMax = 10'000;
struct ModelPage {
  std::vector<DiscoveredModel> models;
  std::string next;  // the query parameter for the next page; "" = this was the last page
};
// Also accepts the array alone, without an object around it.
absl::StatusOr<ModelPage> ParseModelList(const provider::ModelList& list, std::string_view json);

// Reads every page of the provider's list, at most kPagesMax. `via` null = connect directly.
inline constexpr size_t kPagesMax = 20;
absl::StatusOr<std::vector<DiscoveredModel>> FetchModels(const model::Provider& provider, const Via* via = nullptr,
                                                         const std::atomic<bool>* cancel = nullptr);

struct ProviderDiscovery {
  std::string provider;
  size_t models = 0;
  int64_t fetched_unix_ms = 0;  // 0 = never
  std::string error;            // address and reason, without credentials; "" = the last attempt succeeded

  bool operator==(const ProviderDiscovery&) const = default;
};

struct DiscoveryOptions {
  Duration refresh_every = Duration::Seconds(3600);
  Duration first_round_max = Duration::Seconds(5);
  // The proxy for a provider, if there is one. Empty: always connect directly.
  std::function<std::optional<Via>(const model::Provider&)> via;
  // Called with each new list. Pass it to Reader::SetDiscovered and store it in traffic.db.
  std::function<void(const std::string& provider, const std::vector<DiscoveredModel>& models)>
      on_models;
  // Called before on_models unless the list is empty, with whether all of it shows a known server. May be empty.
  std::function<void(const model::Provider& provider, bool is_known_server)> on_server;
  // Called once when a provider's list cannot be read any more, and once when it can be read again. May be empty.
  std::function<void(const ProviderDiscovery& provider)> on_change;
  // Called with all lists that cannot be read: after the first catalog, and whenever they or their errors change. May
  // be empty.
  std::function<void(const std::vector<ProviderDiscovery>& failing)> on_failing;
};

class Discovery {
 public:
  explicit Discovery(DiscoveryOptions options);
  ~Discovery() = default;  // waits up to 10 s for a running request
  Discovery(const Discovery&) = delete;
  Discovery& operator=(const Discovery&) = delete;

  // Sets the providers in force. New and changed ones are asked at once.
  void SetCatalog(std::shared_ptr<const model::Catalog> catalog) { jobs_.SetCatalog(std::move(catalog)); }

  // True once every provider of the first catalog has answered or failed, or the time limit has passed.
  bool first_round_done() const { return jobs_.first_round_done(); }
  std::vector<ProviderDiscovery> state() const { return ReportsOf(jobs_.reports()); }

 private:
  struct List {
    size_t models = 0;
    int64_t fetched_unix_ms = 0;
  };

  Jobs Plan(const std::shared_ptr<const model::Catalog>& catalog);
  absl::StatusOr<Duration> Ask(const model::Provider& provider);
  ProviderDiscovery ReportOf(const JobReport& job) const;
  std::vector<ProviderDiscovery> ReportsOf(const std::vector<JobReport>& jobs) const;

  const DiscoveryOptions options_;
  mutable std::mutex mu_;
  std::map<std::string, List> lists_;  // the latest good one of each provider; guarded by mu_
  JobThread jobs_;                     // the last member, because its thread uses the others
};

}  // namespace aurora::snapshot
