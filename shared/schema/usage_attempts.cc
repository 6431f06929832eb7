#include "shared/schema/usage_attempts.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace aurora::schema {
namespace {

// In the order of exchange::AttemptFailure, whose numbers are stored.
constexpr auto kAttemptFailures = std::to_array<std::string_view>(
    {"", "connect_error", "connection_lost", "connect_timeout", "timeout", "rate_limited", "server_error",
     "invalid_response", "credential_rejected", "model_failed", "wrong_account", "context_window", "content_policy",
     "too_large_for_quota", "hedged"});
constexpr int64_t kFirstMismatch = 10;  // from here on, the request did not suit the target
constexpr int64_t kHedged = 14;         // it ran at the same time as another attempt

std::string_view TakeUntil(char separator, std::string_view& text) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(taken.size() + 1, text.size()));
  return taken;
}

int64_t TakeNumber(std::string_view& line) {
  const std::string_view text = TakeUntil('\t', line);
  int32_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return std::max(number, 0);
}

UsageAttempt LastAttempt(const UsageRow& row, int64_t earlier_ms) {
  UsageAttempt last{row.provider, row.model, row.status, "", std::max<int64_t>(row.latency_us / 1000 - earlier_ms, 0)};
  last.credential_id = row.credential_id;
  if (row.outcome == "success" || row.outcome == "rejected") {  // a guardrail rejects what the provider has served
    return last;
  }
  const bool credential = row.status == 401 || row.status == 402;
  const bool no_response = row.outcome == "timeout" || row.outcome == "connect_error";
  last.status = no_response ? 0 : last.status;
  last.failure = credential ? "credential_rejected" : row.outcome;
  last.provider_failed = credential || no_response || row.outcome == "server_error" || row.outcome == "rate_limited";
  return last;
}

}  // namespace

void ReadAttempts(const UsageRow& row, std::vector<UsageAttempt>* attempts) {
  attempts->clear();
  int64_t earlier_ms = std::clamp<int64_t>(row.queue_ms, 0, INT32_MAX);
  for (std::string_view text = row.earlier_attempts; !text.empty();) {
    std::string_view line = TakeUntil('\n', text);
    UsageAttempt attempt;
    attempt.provider = TakeUntil('\t', line);
    attempt.model = TakeUntil('\t', line);
    attempt.status = TakeNumber(line);
    const int64_t failure = TakeNumber(line);
    attempt.duration_ms = TakeNumber(line);
    attempt.credential_id = TakeUntil('\t', line);
    if (failure == 0 || (attempt.provider.empty() && attempts->empty())) {
      continue;
    }
    if (attempt.provider.empty()) {
      attempt.provider = attempts->back().provider;
      attempt.model = attempts->back().model;
    }
    if (attempt.model.empty() && attempt.provider == row.provider) {
      attempt.model = row.model;  // a name that the catalog does not list
    }
    attempt.failure = failure < std::ssize(kAttemptFailures) ? kAttemptFailures[static_cast<size_t>(failure)] : "other";
    attempt.provider_failed = failure < kFirstMismatch;
    earlier_ms += failure == kHedged ? 0 : attempt.duration_ms;
    attempts->push_back(attempt);
  }
  // A request may end while it waits for its next attempt.
  if (row.attempts > std::ssize(*attempts)) {
    attempts->push_back(LastAttempt(row, earlier_ms));
  }
}

Rescue RescueOf(const UsageRow& row) {
  const bool known = row.rescue > 0 && row.rescue <= static_cast<int64_t>(Rescue::kNode);
  return known && row.outcome == "success" ? static_cast<Rescue>(row.rescue) : Rescue::kNone;
}

std::string_view NameOf(Rescue rescue) {
  constexpr auto kNames = std::to_array<std::string_view>({"", "retry", "fallback", "node"});
  return kNames[static_cast<size_t>(rescue)];
}

}  // namespace aurora::schema
