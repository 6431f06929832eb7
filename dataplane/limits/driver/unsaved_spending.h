// What a data plane that was killed had spent after it last saved its totals. The usage rows are written far more often
// than the totals, so they still show it. Source: shared/schema/traffic_db.h. Thread: any. Errors: logged.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/base/types/counted_limit.h"
#include "dataplane/limits/ledger/report.h"

namespace aurora::limits {

struct Spent {
  int64_t units = 0;
  quota::LimitId default_limit = 0;  // the one of which this limit may be an instance; 0: none
};
// By limit and period.
using Spending = std::map<std::pair<quota::LimitId, uint32_t>, Spent>;

// What requests have cost, or what a repricing has added to that.
struct CostChange {
  std::string key_id;
  std::string user_path;
  int64_t began_s = 0;
  int64_t micro_usd = 0;
  std::string provider;
  std::string model;
};

struct UnsavedSpending {
  Spending unsaved;
  Spending saved;                 // by this node
  Spending bases;                 // of budgets, as saved
  std::vector<CostChange> costs;  // for AddToStoredBudgets, once the policy is known

  // What this node has counted for a limit in `unsaved`, whose base is now `base`.
  int64_t TotalOf(const Spending::key_type& limit, int64_t base) const;
};

// SQL for the rows that limits count. A request without an attempt was not admitted. The call of a guardrail has no
// attempt either, and only its cost counts.
inline constexpr std::string_view kCountedRows =
    "(attempts > 0 OR (endpoint = 'chat_completions' AND cost_nano_usd > 0))";
// Their requests, tokens and micro-USD. A limit counts the cost of each request in whole micro-USD.
inline constexpr std::string_view kCountedSums =
    "SUM(attempts > 0), SUM((attempts > 0) * (input_tokens + output_tokens)), SUM((cost_nano_usd + 999) / 1000)";

struct DailyUse {
  int64_t requests = 0;
  int64_t tokens = 0;
};

// Adds to each daily limit that could cover requests of this key and path, whether or not that limit exists.
void AddToDailyLimits(std::string_view key_id, std::string_view path, int64_t unix_s, DailyUse use, Spending& spent);
// Adds a cost to each budget that could cover requests of this key and path, whether or not that budget exists.
void AddToBudgets(std::string_view key_id, std::string_view path, int64_t unix_s, int64_t micro_usd, Spending& spent);
// The same for those whose id only the policy tells: model budgets, budgets in another zone than UTC, and a person's
// budget under another spelling.
void AddToStoredBudgets(const model::SharedLimits& shared, const CostChange& cost, Spending& spent);

// Of the requests that began after the last save, in microseconds since 1970; 0: nothing is unsaved. It has an entry
// for each calendar limit that could cover them, whether or not that limit exists.
UnsavedSpending FindUnsaved(const std::string& traffic_path, int64_t after_us, quota::NodeId own,
                            std::span<const quota::Total> saved);

}  // namespace aurora::limits
