// UsageReport: the numbers of one usage object, by meaning (usage_fields.h), and what they add up to.
// Source: the usage objects of the protocols in usage_fields.h. Thread: pure. Units: tokens.
// Bounds: objects are entered two levels deep, and numbers have at most 15 digits, so that no sum overflows.
// Errors: a value that is not a whole number counts as missing. Zero and missing mean the same, because providers and
// gateways write 0 for what they do not know. Only for a cost is the difference kept.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "dataplane/base/types/usage_record.h"
#include "dataplane/http/payload/usage_fields.h"

namespace aurora::llm {

struct UsageReport {
  std::array<int64_t, kUsageCounters> counts{};
  int64_t upstream_nano_usd = 0;
  uint32_t audio_seconds = 0;
  model::ServiceTier tier = model::ServiceTier::kStandard;
  bool us_only = false;
  bool own_key = false;
  bool zero_cost = false;  // it states a cost of 0
  bool billed = false;
  bool any = false;  // a field of the table was there, even if it was 0

  int64_t& operator[](UsageField field) { return counts[static_cast<size_t>(field)]; }
  int64_t operator[](UsageField field) const { return counts[static_cast<size_t>(field)]; }
};

// Reads the object that begins at the front of `text`. Returns its size, or 0 if it is incomplete or malformed.
size_t ReadUsageReport(std::string_view text, UsageReport& report);

// Puts a report into `tokens`. What the report leaves out keeps its value, because a stream may report input first and
// output last. `apart` says whether the input reported so far leaves out cached input; the caller keeps it between the
// reports of an answer.
void TakeUsageReport(const UsageReport& report, bool& apart, model::TokenCounts& tokens);

}  // namespace aurora::llm
