// UsageBatch: many usage rows as one blob, stored in the column `data` of traffic.db's table usage_batch. Thread: one
// at a time.
// Layout: a version byte (1), then the rows, then eight bytes of checksum over everything before. A row is its length
// in two bytes (little endian, not counting themselves), the difference of its id to the id before, and the fields of
// kUsageFields. Numbers are zigzag varints. A Text is its length and its bytes. A Name is its number among the names of
// that field so far; a new name is followed by its Text.
// Bounds: texts are cut to 4096 bytes. Errors: DataLoss for a blob that no encoder wrote.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "shared/schema/usage_fields.h"

namespace aurora::schema {

// Whether this is the row of a job whose usage could not be read. No price gives it a cost.
inline bool IsUnreadJob(const UsageRow& row) {
  return row.tokens_unread != 0 && row.attempts == 0 && row.input_tokens == 0 && !row.error.empty();
}

// A cost_source beyond those of CostSource: the response cache gave the answer, so there was no cost.
inline constexpr int64_t kCostOfCacheHit = 4;
inline constexpr int64_t kCostOfEstimate = 6;
inline constexpr std::array kCostSources = {"", "stored", "provider", "catalog",
                                            "", "client", "estimate", "self_hosted"};

// Whether the request's cost rests on an estimate, of its price or of its usage.
inline bool IsEstimated(const UsageRow& row) {
  return row.cost_source == kCostOfEstimate || (row.tokens_unread != 0 && row.cost_nano_usd > 0);
}

// Whether the request has used something for which there was neither a price nor an estimate, so that its cost is
// unknown and not 0.
inline bool IsUnpriced(const UsageRow& row) {
  if (row.cost_source == kCostOfEstimate) {
    return false;
  }
  const bool used_tokens = row.input_tokens > 0 || row.output_tokens > 0;
  const bool used_units = row.images > 0 || row.speech_characters > 0 || row.audio_seconds > 0;
  if (row.partly_priced != 0 && (row.cost_nano_usd == 0 || !row.operation.empty())) {
    return true;
  }
  return row.cost_source == 0 && (used_tokens || used_units || IsUnreadJob(row));
}

class UsageBatchEncoder {
 public:
  UsageBatchEncoder() { Clear(); }

  void Clear();
  // Ids must ascend. The row's names (not its request_id) must stay in memory until Finish.
  void Add(const UsageRow& row);
  // The blob, valid until the next Add or Clear.
  std::string_view Finish();

  size_t count() const { return count_; }
  int64_t first_id() const { return first_id_; }
  int64_t last_id() const { return last_id_; }
  int64_t newest_start_us() const { return newest_start_us_; }

 private:
  struct Writer;
  // Remembers where a name was seen last. A name that another one has displaced from its slot is written again.
  struct Slot {
    std::string_view name;
    uint32_t number;
  };
  struct Names {
    std::array<Slot, 32> slots;
    uint32_t next = 0;
  };

  std::string data_;
  size_t size_ = 0;
  std::array<Names, kUsageNames> names_;
  size_t count_ = 0;
  int64_t first_id_ = 0;
  int64_t last_id_ = 0;
  int64_t newest_start_us_ = 0;
};

// Replaces `rows` by those of `blob`. Their texts point into `blob`.
absl::Status DecodeUsageBatch(std::string_view blob, std::vector<UsageRow>* rows);

uint64_t UsageBatchChecksum(std::string_view bytes);

}  // namespace aurora::schema
