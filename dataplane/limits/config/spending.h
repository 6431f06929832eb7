// Converts stored budgets, rate limits, credits and session caps. Source: proto/aurora/v1/policy.proto. Thread: pure.
// Errors: InvalidArgument for a budget of an unknown period. A value that is disabled or does not parse adds nothing.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "dataplane/base/types/counted_limit.h"
#include "shared/provider/model_entries.h"
#include "shared/time_zone/time_zone.h"

namespace aurora::v1 {
class RateLimits;
}

namespace aurora::snapshot {

// What budgets depend on besides their own rows.
struct BudgetTime {
  int64_t unix_s = 0;
  tz::Zone default_zone = tz::kUtc;
  int64_t stale_from_s = INT64_MAX;  // AddBudget lowers it to the time at which an imported amount stops counting
};

// A job whose estimate counts until it is charged.
struct HeldJob {
  std::string auth_key_id;
  std::string user_path;
  model::HeldByJobs held;

  bool operator==(const HeldJob&) const = default;
};

// The key id or user path of a scope.
std::string_view OwnerIn(std::string_view scope);
// The path with its last segment in lower case. A key id stays as it is.
std::string LowerCasePath(const std::string& path);

model::CountedLimits LimitsOfKey(std::string_view key_id, const v1::RateLimits& limits);
tz::Zone ZoneOfCalendar(const std::string& bytes);
absl::Status AddBudget(const std::string& bytes, BudgetTime& time, model::SharedLimits& shared);
absl::Status AddModelBudget(const std::string& bytes, tz::Zone default_zone,
                            std::span<const provider::StoredModel> stored, model::SharedLimits& shared);
void AddRateLimit(const std::string& bytes, model::SharedLimits& shared);
void AddSessionCap(const std::string& bytes, model::SharedLimits& shared);
// Only if it applies at that time.
void AddCredit(const std::string& bytes, int64_t unix_s, model::SharedLimits& shared);
// Lists the credits of people under their recorded paths too. Call it after all credits have been added.
// `keys_on_path` tells people, whose names have no case, from teams.
void RespellCredits(const StringMap<int64_t>& keys_on_path, model::SharedLimits& shared);
// Lists the job under its key, and under the paths whose budgets cover it.
void AddJob(const HeldJob& job, model::SharedLimits& shared);
// Raises a budget by the credits of its owner, and sets what the owner's jobs hold of it.
void ApplyCredits(const StringMap<int64_t>& keys_on_path, const model::SharedLimits& shared, const std::string& owner,
                  model::CountedLimit& limit);

}  // namespace aurora::snapshot
