// UsageBatch: many usage rows as one blob, stored in the column `data` of traffic.db's table usage_batch. Thread: one
// at a time.
// Layout: a version byte (1), then the rows, then eight bytes of checksum over everything before. A row is its length
// in two bytes (little endian, not counting themselves), the difference of its id to the id before, and the fields of
// ForEachField. Numbers are zigzag varints. A Text is its length and its bytes. A Name is its number among the names of
// that field so far; a new name is followed by its Text.
// To add a field, add a member to UsageRow, a line at the end of ForEachField, and a line in usage_table.cc. Readers
// skip fields that they do not know and read 0 or "" for missing ones, so the version stays the same.
// Bounds: texts are cut to 4096 bytes. Errors: DataLoss for a blob that no encoder wrote.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

namespace aurora::schema {

// A request as the table `usage` shows it. The fields are those of aurora.v1.UsageEntry.
struct UsageRow {
  int64_t id = 0;
  int64_t started_at_us = 0;
  int64_t latency_us = 0;
  std::string_view request_id, auth_key_id, user_path, endpoint, provider, model, outcome, node_id;
  int64_t status = 0;
  int64_t stream = 0;
  int64_t input_tokens = 0;
  int64_t output_tokens = 0;
  int64_t cached_input_tokens = 0;
  int64_t cache_creation_input_tokens = 0;
  int64_t reasoning_tokens = 0;
  int64_t time_to_first_token_us = 0;
  int64_t term = 0;
  int64_t attempts = 0;
  int64_t cost_nano_usd = 0;
  std::string_view upstream_request_id;
  int64_t tokens_unread = 0;
  int64_t cache_creation_1h_input_tokens = 0;
  int64_t audio_input_tokens = 0;
  int64_t audio_output_tokens = 0;
  int64_t charged_nano_usd = 0;  // the provider's own figure
  int64_t service_tier = 0;      // dataplane/base/types/usage_record.h: ServiceTier
  int64_t cost_source = 0;       // CostSource
  std::string_view guardrails;
  std::string_view error;
  int64_t image_input_tokens = 0;
  int64_t image_output_tokens = 0;
  int64_t web_searches = 0;
  int64_t images = 0;
  int64_t speech_characters = 0;
  int64_t audio_seconds = 0;
  int64_t partly_priced = 0;
  std::string_view alias;
  std::string_view earlier_attempts;  // usage_attempts.h
  int64_t queue_ms = 0;
  std::string_view queue_cause;
  std::string_view session;
  int64_t cached_audio_input_tokens = 0;  // only for repricing, so it has no column
  std::string_view credential_id;
  int64_t prompt_cache_savings_nano_usd = 0;
  std::string_view findings;  // usage_findings.h
  std::string_view requested_model;  // "" in rows from before this column, and if the path has chosen the provider
  std::string_view error_code;
  std::string_view decided_by;
  std::string_view skipped_targets;  // a line for each: its name, a tab and the reason
  std::string_view tags;             // shared/base/tags.h
  int64_t rescue = 0;                // usage_attempts.h; it has no column
  std::string_view response_model;   // that has priced a deployment; only for repricing, so it has no column
  // The operation, if the vendor has billed something that its usage does not show. It has no column.
  std::string_view operation;
  std::string_view client_address;
  int64_t media = 0;  // shared/base/request_features.h; only for an alias or several targets. It has no column.
  std::string_view omitted_headers;  // names, separated by commas; it has no column
  int64_t us_only = 0;               // as in TokenCounts; only for repricing, so it has no column
};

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

inline constexpr size_t kUsageNames = 10;

// Add new fields at the end only. A row ends at Rare if all fields behind it are 0.
template <class Row, class Visitor>
constexpr void ForEachField(Row& row, Visitor& visit) {
  visit.Text(row.request_id);
  visit.Name(0, row.auth_key_id);
  visit.Name(1, row.user_path);
  visit.Name(2, row.endpoint);
  visit.Name(3, row.provider);
  visit.Name(4, row.model);
  visit.Name(5, row.outcome);
  visit.Name(6, row.node_id);
  visit.Number(row.latency_us);
  visit.End(row);  // started_at_us, stored as its difference from id - latency_us, which is small
  visit.Number(row.status);
  visit.Number(row.stream);
  visit.Number(row.input_tokens);
  visit.Number(row.output_tokens);
  visit.Number(row.cached_input_tokens);
  visit.Number(row.cache_creation_input_tokens);
  visit.Number(row.reasoning_tokens);
  visit.Number(row.time_to_first_token_us);
  visit.Number(row.term);
  visit.Number(row.attempts);
  visit.Number(row.cost_nano_usd);
  visit.Text(row.upstream_request_id);
  visit.Number(row.tokens_unread);
  visit.Number(row.cache_creation_1h_input_tokens);
  visit.Number(row.audio_input_tokens);
  visit.Number(row.audio_output_tokens);
  visit.Number(row.charged_nano_usd);
  visit.Number(row.service_tier);
  visit.Number(row.cost_source);
  visit.Text(row.guardrails);
  visit.Text(row.error);
  if (visit.Rare(row)) {
    visit.Number(row.image_input_tokens);
    visit.Number(row.image_output_tokens);
    visit.Number(row.web_searches);
    visit.Number(row.images);
    visit.Number(row.speech_characters);
    visit.Number(row.audio_seconds);
    visit.Number(row.partly_priced);
    visit.Name(7, row.alias);
    visit.Text(row.earlier_attempts);
    visit.Number(row.queue_ms);
    visit.Text(row.queue_cause);
    visit.Text(row.session);
    visit.Number(row.cached_audio_input_tokens);
    visit.Name(8, row.credential_id);
    visit.Number(row.prompt_cache_savings_nano_usd);
    visit.Text(row.findings);
    visit.Name(9, row.requested_model);
    visit.Text(row.error_code);
    visit.Text(row.decided_by);
    visit.Text(row.skipped_targets);
    visit.Text(row.tags);
    visit.Number(row.rescue);
    visit.Text(row.response_model);
    visit.Text(row.operation);
    visit.Text(row.client_address);
    visit.Number(row.media);
    visit.Text(row.omitted_headers);
    visit.Number(row.us_only);
  }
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
