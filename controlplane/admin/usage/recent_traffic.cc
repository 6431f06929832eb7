#include "controlplane/admin/usage/recent_traffic.h"

#include <algorithm>
#include <map>

#include "controlplane/admin/usage/usage_log.h"
#include "shared/base/status.h"

namespace aurora::traffic {
namespace {

constexpr int64_t kRateWindowUs = 60'000'000;
constexpr int64_t kFailureAgeMaxUs = 15 * kRateWindowUs;
constexpr int64_t kRecentRowsMax = 2000;

struct RecentUse {
  int64_t requests = 0;                        // within the window of the rates
  std::map<std::string, int64_t> accepted_us;  // by credential: the start of its latest successful request
};

void ClearOutdatedFailures(RecentUse& use, int64_t unix_us, v1::ProviderStatus& provider) {
  for (v1::ProviderKeyStatus& key : *provider.mutable_keys()) {
    const int64_t failed_us = unix_us - key.failure().age_ms() * 1000;
    if (key.rests_ms() == 0 && use.accepted_us[key.id()] > failed_us) {
      key.clear_failure();
    }
  }
}

}  // namespace

absl::Status FillRecentTraffic(const std::string& path, int64_t unix_us, v1::GetProviderStatusResponse* status) {
  // The rows of the last second may not be written yet, and would be missing from an extrapolated rate.
  const int64_t until_us = unix_us - 1'000'000;

  std::map<std::string, RecentUse> by_provider;
  int64_t rows = 0;
  int64_t requests = 0;
  int64_t oldest_us = unix_us;
  const auto count = [&](const schema::UsageRow& row) {
    RecentUse& use = by_provider[std::string(row.attempts > 0 ? row.provider : "")];
    if (row.id > until_us - kRateWindowUs) {
      ++use.requests;
      ++requests;
    }
    if (!IsFailed(row)) {
      use.accepted_us.try_emplace(std::string(row.credential_id), row.started_at_us);
    }
    oldest_us = row.id;
    return ++rows < kRecentRowsMax;
  };

  AURORA_ASSIGN_OR_RETURN(UsageLog log, UsageLog::Open(path, kQueryWithin));
  AURORA_RETURN_IF_ERROR(log.ForEach({until_us - kFailureAgeMaxUs, until_us}, /*newest_first=*/true, count));

  const int64_t window_us = requests < kRecentRowsMax ? kRateWindowUs : std::max<int64_t>(until_us - oldest_us, 1000);
  status->set_requests_per_minute(requests * kRateWindowUs / window_us);
  for (v1::ProviderStatus& provider : *status->mutable_providers()) {
    RecentUse& use = by_provider[provider.name()];
    provider.set_requests_per_minute(use.requests * kRateWindowUs / window_us);
    ClearOutdatedFailures(use, unix_us, provider);
  }
  return absl::OkStatus();
}

}  // namespace aurora::traffic
