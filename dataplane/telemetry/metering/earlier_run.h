// EarlierRun: what earlier runs of this data plane have stored in traffic.db and the next one goes on with. Source:
// shared/schema/traffic_db.h. Thread: any. Errors: SQLite's, as Status. A missing file holds nothing.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "dataplane/telemetry/metering/notes.h"

namespace aurora::metering {

struct DiscoveredList {
  std::string provider;
  std::vector<std::string> models;
  int64_t fetched_unix_ms = 0;
};

// The models that each provider listed.
absl::StatusOr<std::vector<DiscoveredList>> LoadDiscovered(const std::string& path);

// The providers at which one of the latest kSurveyedRowsMax requests has cost something.
inline constexpr int64_t kSurveyedRowsMax = 1'000'000;
absl::StatusOr<std::set<std::string>> LoadProvidersWithCosts(const std::string& path);

inline constexpr int kEarlierEventsMax = 10'000;

// The latest events, at most kEarlierEventsMax, the oldest first.
absl::StatusOr<std::vector<DataPlaneEvent>> LoadEvents(const std::string& path);

}  // namespace aurora::metering
