// Queries of traffic.db, which the data plane writes: usage, discovered models, events.
// Thread: any. Each call opens its own read-only connection and blocks for up to five seconds, then answers
// DeadlineExceeded.
// Errors: a missing file is no error; all numbers are then zero.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/admin/usage/request_log.h"

namespace aurora::traffic {

// Newest first, unless the request has `sort`. The page token is the id below which the list continues. When
// `time_limit_ms` has passed, the page is short and has a token. A request without that limit gets an error instead.
absl::StatusOr<v1::ListUsageResponse> ListUsage(const std::string& path, const v1::ListUsageRequest& r,
                                                size_t page_size);
absl::StatusOr<v1::ListUsageResponse> ListUsage(RequestLog& log, const v1::ListUsageRequest& r, size_t page_size);
// InvalidArgument unless it is empty, a status such as 429, a class such as 5xx, or a result such as rejected.
absl::Status CheckStatusPattern(const std::string& pattern);
// InvalidArgument unless it is empty or a value of ListUsageRequest.without.
absl::Status CheckWithout(const std::string& without);
// The row with this log id, or the latest request with this id, at or below `user_path`; "" = of anybody.
absl::StatusOr<v1::UsageEntry> FindUsage(const std::string& path, const std::string& request_id,
                                         const std::string& user_path);
absl::StatusOr<v1::UsageEntry> FindUsage(RequestLog& log, const std::string& request_id, const std::string& user_path);
// Whether no other request has the same id and start time, and with `by_key` also the same key.
absl::StatusOr<bool> IsUnambiguous(RequestLog& log, const v1::UsageEntry& entry, bool by_key);
// Adds the logged prompt and response of the usage row `out->served()`. Clients choose request ids, so texts are found
// by id, start time and key. If another request shares all three, nothing is added. Texts that an older version logged
// have no key, so their owner is not certain and `for_team` gets none of them.
absl::Status FindTexts(const std::string& path, bool for_team, v1::ExplainResponse* out);
// Adds to the providers named in `out`: the number of discovered models, when they were discovered, and why the list
// cannot be read now.
absl::Status FillDiscovered(const std::string& path, v1::GetProviderStatusResponse* out);

// The models without a price that keys with a budget use on this node, as "provider/model".
absl::StatusOr<std::vector<std::string>> UnpricedModels(const std::string& path);
// All pairs of provider and model that providers have reported.
absl::StatusOr<std::vector<std::pair<std::string, std::string>>> ReportedModels(const std::string& path);

// A date in a provider's own list of models.
struct ListedRetirement {
  std::string provider;
  std::string model;
  int64_t retires_s = 0;
  std::string successor;
};
absl::StatusOr<std::vector<ListedRetirement>> ListedRetirements(const std::string& path);

// An event of the data plane (shared/schema/traffic_db.h).
struct TrafficEvent {
  int64_t id = 0;
  int64_t at_us = 0;  // Unix time
  std::string severity;
  std::string type;
  std::string text;
};
// At most `limit` events with a higher id than `after`, oldest first.
absl::StatusOr<std::vector<TrafficEvent>> EventsAfter(const std::string& path, int64_t after, size_t limit);

}  // namespace aurora::traffic
