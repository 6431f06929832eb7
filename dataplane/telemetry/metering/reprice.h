// Reprice: computes the cost of stored requests anew. Source: shared/schema/usage_batch.h.
// Thread: that of the file. Bounds: one call does about kRepriceWork, and the next one goes on behind that.
// Errors: SQLite's, as Status; what was changed before stays. Rows from before version 3 of the file have no cost.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "dataplane/base/types/charge.h"
#include "shared/schema/usage_batch.h"
#include "shared/sqlite/database.h"

namespace aurora::metering {

// The unit is one request. A call must end well before its caller gives up, also if each batch has only one.
inline constexpr int64_t kRepriceWork = 100'000;
inline constexpr int64_t kRepriceWorkPerBatch = 4;

// A request whose cost has changed.
struct RepricedRequest {
  std::string_view auth_key_id, user_path, provider, model;
  int64_t began_s = 0;
  int64_t before_nano_usd = 0;
  int64_t after_nano_usd = 0;
};

struct RepriceRange {
  int64_t since_us = 0;  // the requests that began in this time
  int64_t until_us = 0;
  int64_t after = 0;  // Repriced::next of the call before; 0 = from the beginning
  // Called once the change is committed, also if a later batch fails. May be empty.
  std::function<void(const RepricedRequest& request)> on_change = nullptr;
  // Whether a request of that time is repriced. Empty: each one is.
  std::function<bool(const schema::UsageRow& row)> covers = nullptr;
};

struct Repriced {
  int64_t requests = 0;
  int64_t changed = 0;
  int64_t without_price = 0;  // those that used tokens and cost nothing
  int64_t before_nano_usd = 0;
  int64_t after_nano_usd = 0;
  int64_t next = 0;  // 0 = there are no more
};

using ChargeFunction = std::function<model::Charge(const model::Bill& bill)>;

// A transaction has a few thousand requests. `pause` is called between two of them.
absl::StatusOr<Repriced> Reprice(sqlite::Database& db, const RepriceRange& range, const ChargeFunction& charge,
                                 const std::function<absl::Status()>& pause);

// Returns the batch with its new costs, or "" if none has changed. It ignores `range.after`.
absl::StatusOr<std::string> RepriceBlob(std::string_view blob, const RepriceRange& range, const ChargeFunction& charge,
                                        Repriced& out);

model::TokenCounts TokensOf(const schema::UsageRow& row);

}  // namespace aurora::metering
