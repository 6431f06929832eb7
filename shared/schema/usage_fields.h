// The fields of the usage log. The stored batches, the table `usage`, aurora.v1.UsageEntry and the exported records are
// all written from kUsageFields. Source: usage_batch.h has the stored forms. Thread: constants.
// To add a field, add a member to UsageRow and a row at the end of kUsageFields. Readers skip fields that they do not
// know and read 0 or "" for missing ones, so the version of a batch stays the same.
// Always: the order of kUsageFields is the stored one, so no row is ever moved or removed.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string_view>

namespace aurora::schema {

// A request in the usage log. aurora.v1.UsageEntry (proto/aurora/v1/admin.proto) explains most of the fields.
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
  int64_t cached_audio_input_tokens = 0;  // only for repricing
  std::string_view credential_id;
  int64_t prompt_cache_savings_nano_usd = 0;
  std::string_view findings;         // usage_findings.h
  std::string_view requested_model;  // "" in rows from before this column, and if the path has chosen the provider
  std::string_view error_code;
  std::string_view decided_by;
  std::string_view skipped_targets;  // a line for each: its name, a tab and the reason
  std::string_view tags;             // shared/base/tags.h
  int64_t rescue = 0;                // usage_attempts.h
  std::string_view response_model;   // that has priced a deployment; only for repricing
  // The operation, if the vendor has billed something that its usage does not show.
  std::string_view operation;
  std::string_view client_address;
  int64_t media = 0;                 // shared/base/request_features.h; only for an alias or several targets
  std::string_view omitted_headers;  // names, separated by commas
  int64_t us_only = 0;               // as in TokenCounts; only for repricing
  std::string_view client_program;
  std::string_view server;
  // Keyed hashes of a long prompt (dataplane/http/payload/conversation.h). 0: it has no such part, or is short.
  int64_t opening_hash = 0;
  int64_t system_hash = 0;
  int64_t tools_hash = 0;
  std::string_view cache_diagnosis;
  int64_t stopped = 0;       // kTruncated, kRefused or 0
  std::string_view secrets;  // usage_secrets.h
};

// The values of UsageRow::stopped, as in model::Stopped.
inline constexpr int64_t kTruncated = 1;
inline constexpr int64_t kRefused = 2;

enum class UsageForm : uint8_t {
  kText,
  kName,  // a text that repeats, so that a batch stores it once
  kNumber,
  kFlag,   // a number that is shown as false or true
  kStart,  // a time, stored as its difference from id - latency_us, which is small
};

// Where a field appears under its own name with its stored value. Each level includes those before it. A reader may
// also show a field in a form of its own, such as the name that a number stands for.
enum class Shown : uint8_t {
  kNowhere,
  kInSql,       // as a column of the table `usage`
  kInApi,       // in aurora.v1.UsageEntry, which must have a field of that name
  kEverywhere,  // in exported records too
};

struct UsageField {
  constexpr UsageField(std::string_view field_name, std::string_view UsageRow::* member, UsageForm how, Shown where)
      : name(field_name), text(member), form(how), shown(where) {}
  constexpr UsageField(std::string_view field_name, int64_t UsageRow::* member, UsageForm how, Shown where)
      : name(field_name), number(member), form(how), shown(where) {}

  constexpr bool is_text() const { return form == UsageForm::kText || form == UsageForm::kName; }

  std::string_view name;
  std::string_view UsageRow::* text = nullptr;  // if is_text()
  int64_t UsageRow::* number = nullptr;         // otherwise
  UsageForm form;
  Shown shown;
};

inline constexpr UsageField kUsageFields[] = {
    {"request_id", &UsageRow::request_id, UsageForm::kText, Shown::kEverywhere},
    {"auth_key_id", &UsageRow::auth_key_id, UsageForm::kName, Shown::kEverywhere},
    {"user_path", &UsageRow::user_path, UsageForm::kName, Shown::kEverywhere},
    {"endpoint", &UsageRow::endpoint, UsageForm::kName, Shown::kEverywhere},
    {"provider", &UsageRow::provider, UsageForm::kName, Shown::kEverywhere},
    {"model", &UsageRow::model, UsageForm::kName, Shown::kEverywhere},
    {"outcome", &UsageRow::outcome, UsageForm::kName, Shown::kEverywhere},
    {"node_id", &UsageRow::node_id, UsageForm::kName, Shown::kInApi},
    {"latency_us", &UsageRow::latency_us, UsageForm::kNumber, Shown::kEverywhere},
    {"started_at_us", &UsageRow::started_at_us, UsageForm::kStart, Shown::kInSql},
    {"status", &UsageRow::status, UsageForm::kNumber, Shown::kEverywhere},
    {"stream", &UsageRow::stream, UsageForm::kFlag, Shown::kEverywhere},
    {"input_tokens", &UsageRow::input_tokens, UsageForm::kNumber, Shown::kEverywhere},
    {"output_tokens", &UsageRow::output_tokens, UsageForm::kNumber, Shown::kEverywhere},
    {"cached_input_tokens", &UsageRow::cached_input_tokens, UsageForm::kNumber, Shown::kEverywhere},
    {"cache_creation_input_tokens", &UsageRow::cache_creation_input_tokens, UsageForm::kNumber, Shown::kEverywhere},
    {"reasoning_tokens", &UsageRow::reasoning_tokens, UsageForm::kNumber, Shown::kEverywhere},
    {"time_to_first_token_us", &UsageRow::time_to_first_token_us, UsageForm::kNumber, Shown::kEverywhere},
    {"term", &UsageRow::term, UsageForm::kNumber, Shown::kInApi},
    {"attempts", &UsageRow::attempts, UsageForm::kNumber, Shown::kEverywhere},
    {"cost_nano_usd", &UsageRow::cost_nano_usd, UsageForm::kNumber, Shown::kEverywhere},
    {"upstream_request_id", &UsageRow::upstream_request_id, UsageForm::kText, Shown::kEverywhere},
    {"tokens_unread", &UsageRow::tokens_unread, UsageForm::kFlag, Shown::kEverywhere},
    {"cache_creation_1h_input_tokens", &UsageRow::cache_creation_1h_input_tokens, UsageForm::kNumber,
     Shown::kEverywhere},
    {"audio_input_tokens", &UsageRow::audio_input_tokens, UsageForm::kNumber, Shown::kEverywhere},
    {"audio_output_tokens", &UsageRow::audio_output_tokens, UsageForm::kNumber, Shown::kEverywhere},
    {"charged_nano_usd", &UsageRow::charged_nano_usd, UsageForm::kNumber, Shown::kInSql},
    {"service_tier", &UsageRow::service_tier, UsageForm::kNumber, Shown::kInSql},
    {"cost_source", &UsageRow::cost_source, UsageForm::kNumber, Shown::kInSql},
    {"guardrails", &UsageRow::guardrails, UsageForm::kText, Shown::kEverywhere},
    {"error", &UsageRow::error, UsageForm::kText, Shown::kEverywhere},
    // The fields from here on are rare: see kFirstRareField.
    {"image_input_tokens", &UsageRow::image_input_tokens, UsageForm::kNumber, Shown::kEverywhere},
    {"image_output_tokens", &UsageRow::image_output_tokens, UsageForm::kNumber, Shown::kEverywhere},
    {"web_searches", &UsageRow::web_searches, UsageForm::kNumber, Shown::kEverywhere},
    {"images", &UsageRow::images, UsageForm::kNumber, Shown::kEverywhere},
    {"speech_characters", &UsageRow::speech_characters, UsageForm::kNumber, Shown::kEverywhere},
    {"audio_seconds", &UsageRow::audio_seconds, UsageForm::kNumber, Shown::kEverywhere},
    {"partly_priced", &UsageRow::partly_priced, UsageForm::kFlag, Shown::kEverywhere},
    {"alias", &UsageRow::alias, UsageForm::kName, Shown::kEverywhere},
    {"earlier_attempts", &UsageRow::earlier_attempts, UsageForm::kText, Shown::kInSql},
    {"queue_ms", &UsageRow::queue_ms, UsageForm::kNumber, Shown::kEverywhere},
    {"queue_cause", &UsageRow::queue_cause, UsageForm::kText, Shown::kEverywhere},
    {"session", &UsageRow::session, UsageForm::kText, Shown::kEverywhere},
    {"cached_audio_input_tokens", &UsageRow::cached_audio_input_tokens, UsageForm::kNumber, Shown::kNowhere},
    {"credential_id", &UsageRow::credential_id, UsageForm::kName, Shown::kEverywhere},
    {"prompt_cache_savings_nano_usd", &UsageRow::prompt_cache_savings_nano_usd, UsageForm::kNumber, Shown::kEverywhere},
    {"findings", &UsageRow::findings, UsageForm::kText, Shown::kInSql},
    {"requested_model", &UsageRow::requested_model, UsageForm::kName, Shown::kEverywhere},
    {"error_code", &UsageRow::error_code, UsageForm::kText, Shown::kEverywhere},
    {"decided_by", &UsageRow::decided_by, UsageForm::kText, Shown::kEverywhere},
    {"skipped_targets", &UsageRow::skipped_targets, UsageForm::kText, Shown::kInSql},
    {"tags", &UsageRow::tags, UsageForm::kText, Shown::kInSql},
    {"rescue", &UsageRow::rescue, UsageForm::kNumber, Shown::kNowhere},
    {"response_model", &UsageRow::response_model, UsageForm::kText, Shown::kNowhere},
    {"operation", &UsageRow::operation, UsageForm::kText, Shown::kNowhere},
    {"client_address", &UsageRow::client_address, UsageForm::kText, Shown::kEverywhere},
    {"media", &UsageRow::media, UsageForm::kNumber, Shown::kNowhere},
    {"omitted_headers", &UsageRow::omitted_headers, UsageForm::kText, Shown::kNowhere},
    {"us_only", &UsageRow::us_only, UsageForm::kNumber, Shown::kNowhere},
    {"client_program", &UsageRow::client_program, UsageForm::kName, Shown::kEverywhere},
    {"server", &UsageRow::server, UsageForm::kName, Shown::kEverywhere},
    {"opening_hash", &UsageRow::opening_hash, UsageForm::kNumber, Shown::kNowhere},
    {"system_hash", &UsageRow::system_hash, UsageForm::kNumber, Shown::kNowhere},
    {"tools_hash", &UsageRow::tools_hash, UsageForm::kNumber, Shown::kNowhere},
    {"cache_diagnosis", &UsageRow::cache_diagnosis, UsageForm::kText, Shown::kInApi},
    {"stopped", &UsageRow::stopped, UsageForm::kNumber, Shown::kNowhere},
    {"secrets", &UsageRow::secrets, UsageForm::kText, Shown::kNowhere},
};

// A stored row ends before this field if it and all later ones are 0 or "".
inline constexpr auto kFirstRareField =
    static_cast<size_t>(std::ranges::find(kUsageFields, "image_input_tokens", &UsageField::name) - kUsageFields);

// Returns how many of the first `count` fields are names.
constexpr size_t NamesAmongFirst(size_t count) {
  return static_cast<size_t>(
      std::ranges::count(kUsageFields, kUsageFields + count, UsageForm::kName, &UsageField::form));
}

inline constexpr size_t kUsageNames = NamesAmongFirst(std::size(kUsageFields));

}  // namespace aurora::schema
