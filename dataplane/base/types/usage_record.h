// UsageRecord: tokens, cost and times of one finished exchange. It becomes a row of traffic.db and updates the metrics.
// Thread: a value. Bounds: strings are cut to the sizes below. So a record has a fixed size, and the ring of each loop
// needs no allocation.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string_view>
#include <type_traits>

#include "dataplane/base/types/endpoint.h"
#include "dataplane/base/types/findings.h"
#include "dataplane/base/types/interned_text.h"
#include "dataplane/base/types/types.h"

namespace aurora::model {

template <size_t N>
class FixedString {
 public:
  static constexpr size_t kBytesMax = N;

  FixedString() = default;
  FixedString& operator=(std::string_view s) {
    size_ = static_cast<Size>(std::min(s.size(), N));
    if (size_ > 0) {
      std::memcpy(data_.data(), s.data(), size_);
    }
    return *this;
  }
  std::string_view view() const { return {data_.data(), size_}; }

 private:
  using Size = std::conditional_t<N <= UINT8_MAX, uint8_t, uint16_t>;

  Size size_ = 0;
  std::array<char, N> data_;
};

// The service tier that a response names. Prices depend on it. The numbers are stored in traffic.db.
// kOptimized is Bedrock's optimized latency, for which no price list has rates.
enum class ServiceTier : uint8_t { kStandard, kFlex, kPriority, kBatch, kFast, kUltrafast, kOptimized };
inline constexpr std::array<std::string_view, 7> kServiceTierNames = {"",     "flex",      "priority", "batch",
                                                                      "fast", "ultrafast", "optimized"};

// What providers bill in other units than tokens.
struct UnitCounts {
  uint32_t speech_characters = 0;  // converted to speech
  uint32_t audio_seconds = 0;      // transcribed, or of a generated video
  uint16_t web_searches = 0;       // or the searches of a reranking
  uint16_t images = 0;             // generated, or the pages that OCR has read

  bool any() const { return (speech_characters | audio_seconds | web_searches | images) != 0; }
};

// What a provider reports about the use of a request. Each number is 0 if the provider does not report it.
struct TokenCounts {
  int64_t input = 0;
  int64_t output = 0;
  int64_t cached_input = 0;             // part of `input`
  int64_t cache_creation_input = 0;     // part of `input`
  int64_t reasoning = 0;                // part of `output`
  int64_t cache_creation_1h_input = 0;  // part of cache_creation_input: written for an hour instead of five minutes
  int64_t audio_input = 0;              // part of `input`
  int64_t audio_output = 0;             // part of `output`
  int64_t charged_nano_usd = 0;         // the provider's own figure of the cost
  ServiceTier tier = ServiceTier::kStandard;
  bool us_only = false;  // the response shows that the request was processed only in the United States
  UnitCounts units = {};
  int64_t image_input = 0;   // part of `input`
  int64_t image_output = 0;  // part of `output`
  int64_t cached_audio_input = 0;  // part of cached_input, and not of audio_input
};

// Where a cost comes from (docs/reference/pricing.md). kClient: the client's own account pays. traffic.db has 4 for a
// cache hit.
enum class CostSource : uint8_t {
  kNone = 0,
  kStored = 1,
  kProvider = 2,
  kCatalog = 3,
  kClient = 5,
  kEstimate = 6,
  kSelfHosted = 7,
};

enum class Outcome : uint8_t {
  kSuccess, kClientError, kRateLimited, kServerError, kTimeout, kConnectError, kCancelled, kRejected,
};
inline constexpr std::array<std::string_view, 8> kOutcomeNames = {
    "success", "client_error", "rate_limited", "server_error", "timeout", "connect_error", "cancelled", "rejected"};

// What a provider's status means.
constexpr Outcome OutcomeOf(int status) {
  return status == 429   ? Outcome::kRateLimited
         : status == 504 ? Outcome::kTimeout
         : status >= 500 ? Outcome::kServerError
         : status >= 400 ? Outcome::kClientError
                         : Outcome::kSuccess;
}

// What the guardrails did with a request and its answer.
enum class Guarded : uint8_t {
  kNot,       // there were none
  kPassed,    // all texts were checked, and none was changed
  kMonitored,  // only a monitor has found something
  kRedacted,
  kWithheld,
  kSkipped,   // a guardrail could not check a text, and lets such texts pass
  kBlocked,
};
inline constexpr std::array<std::string_view, 7> kGuardedNames = {
    "", "passed", "monitored", "redacted", "withheld", "skipped", "blocked"};

// Why a request was refused by a limit of its key or user path.
enum class Limited : uint8_t { kNot, kLimit, kBudget, kUnconfirmed };
inline constexpr std::array<std::string_view, 4> kLimitedNames = {"", "limit", "budget", "unconfirmed"};

// What the response cache had to do with a request.
enum class Cached : uint8_t {
  kNot,   // it has no answers to such requests, or is off
  kMiss,  // the provider was asked
  kHit,   // it gave the answer, so the provider was not asked
};
inline constexpr std::array<std::string_view, 3> kCachedNames = {"", "miss", "hit"};

// What a request has waited for, or was rejected for: a unit of a provider's quota, the rate that its 429s have shown,
// or the end of a cooldown.
enum class QueueCause : uint8_t {
  kNone, kRequests, kTokens, kInputTokens, kOutputTokens, kLearnedRate, kConcurrency, kCooldown,
};
inline constexpr std::array<std::string_view, 8> kQueueCauseNames = {
    "", "requests", "tokens", "input_tokens", "output_tokens", "learned_rate", "concurrency", "cooldown"};

// How a request has avoided a failure. The numbers are stored in traffic.db (shared/schema/usage_attempts.h).
enum class Rescue : uint8_t { kNone, kRetry, kFallback, kNode };

// Why a response has ended early. The numbers are stored in traffic.db (shared/schema/usage_fields.h).
enum class Stopped : uint8_t { kNot, kTruncated, kRefused };

struct FoundSecrets;  // dataplane/base/types/found_secrets.h

// Keyed hashes of the parts of a long prompt (dataplane/http/payload/conversation.h). 0: it has no such part.
struct PromptHashes {
  uint32_t opening = 0;
  uint32_t system = 0;
  uint32_t tools = 0;
};

struct UsageRecord {
  FixedString<64> request_id;
  FixedString<64> upstream_request_id;  // the provider's
  FixedString<40> auth_key_id;
  QueueCause queue_cause = QueueCause::kNone;
  FixedString<256> user_path;  // never cut, because limits and owners are found by it
  FixedString<64> provider;
  FixedString<128> model;
  // why it failed: what the provider said (dataplane/http/payload/error_text.h), or what this node said
  FixedString<174> error;
  FixedString<94> requested_model;  // the name in the request, if that has chosen the provider
  // The attempts that were followed by another one, as many as fit (shared/schema/usage_attempts.h).
  FixedString<218> earlier_attempts;
  FixedString<62> session;  // the id of its agent session
  Findings findings;
  Slot provider_slot = kNoSlot;
  Slot model_slot = kNoSlot;
  Endpoint endpoint = Endpoint::kOther;
  Outcome outcome = Outcome::kSuccess;
  bool stream = false;
  bool metered = false;  // a usage row is written only for requests with a known key
  CostSource cost_source = CostSource::kNone;
  bool unread = false;   // the provider did not report all tokens; those below are an estimate, or 0
  bool partly_priced : 1 = false;  // the price lacks something that the request used
  bool by_alias : 1 = false;       // requested_model is one
  bool superseded : 1 = false;  // it is a billed attempt that another one followed
  bool unknown_operation : 1 = false;
  bool ownerless : 1 = false;  // It is an unknown operation, and whatever it has created has no owner.
  bool names_person : 1 = false;  // The last segment of user_path is a person, whom metrics must not name.
  uint8_t media : 2 = 0;       // as in schema::UsageRow
  Guarded guarded = Guarded::kNot;
  Limited limited = Limited::kNot;
  Cached cached = Cached::kNot;
  Rescue rescue = Rescue::kNone;  // It counts only if the request succeeds.
  Stopped stopped = Stopped::kNot;
  uint16_t status = 0;
  uint16_t attempts = 0;
  InternedText<TextTable::kGuardrails> guardrail;                 // with kSkipped and kBlocked
  InternedText<TextTable::kGuardrailProblems> guardrail_problem;  // its name, a tab, and why its server has failed
  InternedText<TextTable::kErrorCodes> error_code;                // of an error of this node
  InternedText<TextTable::kEntities> rule;  // "KIND NAME" of a limit or override that has rejected it (decider.h)
  InternedText<TextTable::kSkippedTargets> skipped_targets;  // as in schema::UsageRow
  InternedText<TextTable::kModels> response_model;           // that has priced a deployment (deployments.h)
  InternedText<TextTable::kOperations> operation;            // as in Bill
  InternedText<TextTable::kHeaderNames> omitted_headers;     // as in schema::UsageRow
  InternedText<TextTable::kClientPrograms> client_program;
  InternedText<TextTable::kPoolServers> server;  // of the last attempt, if its provider is a pool
  InternedText<TextTable::kCacheDiagnoses> cache_diagnosis;
  PromptHashes prompt;
  uint32_t queue_ms = 0;  // all of its waits for capacity; a part of latency_us
  uint64_t term = 0;  // the leader's term when the request was admitted; 0 = the cluster has no leader
  int64_t started_unix_us = 0;
  int64_t latency_us = 0;
  int64_t upstream_us = 0;
  int64_t time_to_first_token_us = 0;  // 0 = the provider sent nothing
  const char* credential_id = "";  // Credential::lasting_id of the last attempt
  TokenCounts tokens;
  int64_t cost_nano_usd = 0;  // by the prices in force when the request began
  int64_t prompt_cache_savings_nano_usd = 0;  // as in Charge
  uint64_t request_bytes = 0;
  uint64_t response_bytes = 0;
  RequestTags tags;
  std::shared_ptr<const FoundSecrets> secrets;  // null: guardrails have found none in the request

  std::string_view alias() const { return by_alias ? requested_model.view() : std::string_view(); }
  int64_t ended_unix_us() const { return started_unix_us + latency_us; }
  // Whether the operation has cost more than cost_nano_usd, by an unknown amount.
  bool lacks_operation_price() const { return partly_priced && !operation.empty(); }
  // Whether the request has used something of its model, and nothing of that has a price.
  bool lacks_model_price() const {
    const bool used = tokens.input + tokens.output > 0 || tokens.units.any();
    return used && (cost_source == CostSource::kNone || (partly_priced && cost_nano_usd == 0));
  }
  // Whether the client has received an error.
  bool failed() const { return outcome != Outcome::kSuccess && outcome != Outcome::kCancelled; }

  // Keeps the first error, because it is the cause of later ones.
  void NoteError(std::string_view text) {
    if (error.view().empty()) {
      error = text;
    }
  }
  void NoteRejection(std::string_view code, std::string_view text) {
    error_code = code;
    NoteError(text);
  }
};

}  // namespace aurora::model
