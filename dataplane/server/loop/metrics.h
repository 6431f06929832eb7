// LoopMetrics: the counters of one loop. MetricsSource adds up the loops for a scrape. Thread: each LoopMetrics has one
// writer, its loop; the scraping thread reads. Bounds: providers and models beyond kProvidersMax/kModelsMax count as
// "other". Always: in the usual case counting only uses array indexes, without look-up, string or allocation.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/proxy/exchange/exchange.h"
#include "dataplane/base/types/snapshot.h"
#include "dataplane/base/types/usage_record.h"
#include "shared/http/message.h"
#include "shared/metrics/metrics.h"

namespace aurora::loop {

inline constexpr size_t kProvidersMax = 64;
inline constexpr size_t kModelsMax = 500;
inline constexpr size_t kFallbacksMax = 64;
using model::kEndpoints;
inline constexpr size_t kOutcomes = static_cast<size_t>(model::Outcome::kRejected) + 1;
inline constexpr size_t kFailures = static_cast<size_t>(exchange::UpstreamFailure::kShutdown) + 1;
inline constexpr size_t kMethods = static_cast<size_t>(http::Method::kOther) + 1;
inline constexpr size_t kCodes = 32;  // known status codes, and one for "other"

enum class ConnectionError : uint8_t {
  kHeaderTimeout,
  kBodyTimeout,
  kIdleTimeout,
  kTooLarge,
  kBadFraming,
  kTls,
  kReset,
  kOverLimit
};
inline constexpr size_t kConnectionErrors = static_cast<size_t>(ConnectionError::kOverLimit) + 1;
enum class AuthResult : uint8_t { kAccepted, kMissingOrUnknown, kForbidden };
inline constexpr size_t kAuthResults = 3;
inline constexpr size_t kTokenTypes = 5;
// Why a request was retried: the failure before it, or a status that allows a retry (429, 5xx).
inline constexpr size_t kRetryReasons = kFailures + 1;

struct RouteMetrics {
  RouteMetrics();
  std::array<metrics::Counter, kMethods * kCodes> requests;
  metrics::Gauge in_flight;
  std::array<std::unique_ptr<metrics::Histogram>, kMethods> duration;
  metrics::Histogram request_bytes;
  metrics::Histogram response_bytes;
};

// The counters of one provider's model. Created when the loop first uses it.
struct ModelMetrics {
  ModelMetrics();
  std::string provider;
  std::string model;
  std::array<metrics::Counter, kEndpoints * kOutcomes> requests;
  std::array<metrics::Counter, kTokenTypes> tokens;
  metrics::Counter unread;  // answers whose tokens could not be read
  std::array<std::atomic<metrics::Histogram*>, kEndpoints> duration{};  // created at first use
  metrics::Histogram first_token;
  metrics::Histogram per_output_token;
  std::vector<std::unique_ptr<metrics::Histogram>> owned;
};

struct ProviderMetrics {
  std::string provider;
  std::array<metrics::Counter, kRetryReasons> retries;
  std::array<metrics::Counter, kFailures> connect_failures;
  metrics::Counter connections_opened;
  metrics::Counter connections_reused;
  metrics::Gauge circuit_state;  // 0 closed, 1 half-open, 2 open
  metrics::Gauge resting;        // bit i: the i-th credential is in cooldown
};

// Requests that moved from one provider to another. Created when the loop first sees the pair.
struct FallbackMetrics {
  std::string from;
  std::string to;
  std::array<metrics::Counter, kRetryReasons> count;
};

class LoopMetrics {
 public:
  LoopMetrics();

  void Begin(model::Endpoint endpoint) { routes_[static_cast<size_t>(endpoint)].in_flight.Add(1); }
  // Counts a finished exchange. `begun`: the endpoint passed to Begin.
  void Finish(model::Endpoint begun, http::Method method, const model::UsageRecord& record);
  // The part of Finish that concerns the provider. Alone, it counts an attempt that another one has followed.
  void CountAttempt(const model::UsageRecord& record);
  // Counts an answer that the driver gave itself (health, admin).
  void Local(model::Endpoint endpoint, http::Method method, int status);
  // Exchanges running now. Any thread.
  int64_t InFlight() const;
  ProviderMetrics& Provider(const model::Provider& provider);
  void Fallback(const model::Provider& from, const model::Provider& to, size_t reason);
  void CollectFindings(metrics::Families& families) const;  // Any thread.

  metrics::Gauge connections;
  metrics::Counter connections_total;
  std::array<metrics::Counter, kConnectionErrors> connection_errors;
  std::array<metrics::Counter, kAuthResults> auth;
  metrics::Counter usage_dropped;
  std::array<metrics::Counter, model::kGuardedNames.size()> guarded;
  std::array<metrics::Counter, model::kLimitedNames.size()> limited;
  std::array<metrics::Counter, model::kCachedNames.size()> cached;
  metrics::Histogram lag;
  metrics::Histogram overhead;  // time from the last bytes of a request until the provider's connection has them

 private:
  friend class MetricsSource;
  using FindingCounts = std::array<std::atomic<uint64_t>, model::Findings::kSeriesMax>;

  ModelMetrics& ModelOf(const model::UsageRecord& record);
  void CountFindings(const model::Findings& findings);

  std::array<RouteMetrics, kEndpoints> routes_;
  std::array<std::atomic<ModelMetrics*>, kModelsMax + 1> models_{};  // owned by the two members below
  std::array<std::atomic<ProviderMetrics*>, kProvidersMax + 1> providers_{};
  std::array<std::atomic<FallbackMetrics*>, kFallbacksMax + 1> fallbacks_{};
  std::vector<std::unique_ptr<ModelMetrics>> owned_models_;
  std::vector<std::unique_ptr<ProviderMetrics>> owned_providers_;
  std::vector<std::unique_ptr<FallbackMetrics>> owned_fallbacks_;
  std::atomic<const FindingCounts*> findings_{nullptr};  // null until the first finding
  std::unique_ptr<FindingCounts> owned_findings_;
};

class MetricsSource final : public metrics::Source {
 public:
  explicit MetricsSource(std::vector<std::shared_ptr<LoopMetrics>> loops)
      : loops_(std::move(loops)) {}

  // Facts about the whole process, set from any thread.
  void SetRevision(std::string_view revision);
  void SetCatalog(std::shared_ptr<const model::Catalog> catalog);
  void SetControlPlaneConnected(bool connected) { control_plane_connected_ = connected; }
  void SetLoaded(int64_t unix_seconds) { loaded_unix_s_ = unix_seconds; }

 private:
  void CollectInto(metrics::Families& families) const override;
  void CollectLoop(size_t index, metrics::Families& families) const;
  void CollectModels(const LoopMetrics& loop, metrics::Families& families) const;
  void CollectProviders(const LoopMetrics& loop, metrics::Families& families) const;
  void CollectConnections(const LoopMetrics& loop, metrics::Families& families) const;
  void CollectUp(const model::Catalog& catalog, metrics::Families& families) const;

  const std::vector<std::shared_ptr<LoopMetrics>> loops_;
  std::atomic<bool> control_plane_connected_{false};
  std::atomic<int64_t> loaded_unix_s_{0};
  mutable std::mutex mutex_;
  std::string revision_;                            // guarded by mutex_
  std::shared_ptr<const model::Catalog> catalog_;  // guarded by mutex_
};

std::string_view RouteName(model::Endpoint endpoint);
std::string_view FailureName(exchange::UpstreamFailure failure);

}  // namespace aurora::loop
