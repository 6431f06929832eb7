// The two sides of a reconciliation: a vendor's bill, and Aurora's usage. Source: docs/reference/reconcile.md.
// Thread: pure. Units: days since 1970-01-01 in UTC, and US dollars. Amounts of tokens are fractions once a line is
// divided.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/civil_time.h"

namespace aurora::ctl::reconcile {

inline constexpr int64_t kSecondsPerDay = 86'400;

// The classes do not overlap, so kInputTokens has no token that was read from the prompt cache or written to it.
enum TokenClass : uint8_t { kInputTokens, kCachedTokens, kCacheWriteTokens, kOutputTokens };
inline constexpr size_t kTokenClasses = 4;
using ByTokenClass = std::array<double, kTokenClasses>;

// The id under which a bill has the spend that no API key has caused.
inline constexpr const char* kNoKey = "none";

struct BillLine {
  int64_t day = 0;
  std::string key_id = kNoKey;
  std::string model = {};                      // "" for a charge such as storage
  std::optional<TokenClass> token_class = {};  // absent if the charge has no count of tokens
  double tokens = 0;
  bool has_base_rate = true;  // false for a batch, another service tier, a long context, audio and the like
  double usd = 0;
  std::optional<double> list_usd = {};  // before discounts
};

struct VendorKey {
  std::string id;
  std::string name;
  std::string hint;  // such as "sk-abc...wxyz"; "" if the vendor has none
};

struct Bill {
  std::vector<BillLine> lines;
  std::optional<int64_t> refreshed_at_s;  // the vendor has counted nothing later
  std::vector<VendorKey> keys;
  bool lists_keys = true;  // false if the admin key may not list them
};

// What Aurora has recorded for one day, provider, credential and model.
struct UsageLine {
  int64_t day = 0;
  std::string provider;
  std::string credential;  // "" in totals from before Aurora recorded it
  std::string model;
  ByTokenClass tokens = {};
  double usd = 0;
  double estimated_usage_usd = 0;  // the part of `usd` whose tokens are an estimate
  bool lacks_price = false;        // its price is an estimate, or it has none
};

struct DayRange {
  int64_t first = 0;
  int64_t end = 0;  // the day after the last one

  bool Contains(int64_t day) const { return day >= first && day < end; }
  bool empty() const { return end <= first; }
};

// Returns a text such as "2026-12-31".
inline std::string DateOfDay(int64_t day) {
  return absl::FormatCivilTime(absl::CivilDay(1970, 1, 1) + day);
}

}  // namespace aurora::ctl::reconcile
