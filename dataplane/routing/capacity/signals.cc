#include "dataplane/routing/capacity/signals.h"

#include <charconv>
#include <optional>

#include "dataplane/routing/health/health.h"

namespace aurora::capacity {
namespace {

struct SignalHeaders {
  Unit unit;
  std::string_view limit;
  std::string_view remaining;
  std::string_view reset = {};
};

// Anthropic's `tokens` only repeat the others.
constexpr SignalHeaders kSignalHeaders[] = {
    {kRequests, "x-ratelimit-limit-requests", "x-ratelimit-remaining-requests", "x-ratelimit-reset-requests"},
    {kTokens, "x-ratelimit-limit-tokens", "x-ratelimit-remaining-tokens", "x-ratelimit-reset-tokens"},
    {kRequests, "anthropic-ratelimit-requests-limit", "anthropic-ratelimit-requests-remaining"},
    {kInputTokens, "anthropic-ratelimit-input-tokens-limit", "anthropic-ratelimit-input-tokens-remaining"},
    {kOutputTokens, "anthropic-ratelimit-output-tokens-limit", "anthropic-ratelimit-output-tokens-remaining"}};

std::optional<double> ParseCount(std::string_view text) {
  uint64_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(static_cast<double>(count))
                                                                  : std::nullopt;
}

}  // namespace

Signals ReadSignals(const http::Head& head) {
  Signals signals;
  for (const SignalHeaders& names : kSignalHeaders) {
    const std::optional<double> limit = ParseCount(head.Value(names.limit));
    const std::optional<double> remaining = limit ? ParseCount(head.Value(names.remaining)) : std::nullopt;
    if (!remaining || *remaining > *limit) {
      continue;
    }
    signals.limit[names.unit] = *limit;
    signals.remaining[names.unit] = *remaining;
    // No header names the period. It is a minute, unless what is used returns sooner.
    const double reset_s = names.reset.empty() ? 0 : health::ParseReset(head.Value(names.reset)).seconds();
    const double returning = reset_s > 0 ? std::min((*limit - *remaining) / reset_s, *limit) : 0;
    signals.per_second[names.unit] = returning > *limit / 15 ? returning : *limit / 60;
  }
  return signals;
}

bool Signals::scarce() const {
  for (size_t unit = 0; unit < kUnits; ++unit) {
    if (remaining[unit] < limit[unit] / 10) {
      return true;
    }
  }
  return false;
}

bool Signals::TooSmallFor(const Amounts& cost) const {
  const auto exceeds = [&](Unit unit) {
    return limit[unit] > 0 && cost[unit] > remaining[unit] && remaining[unit] >= limit[unit] / 2;
  };
  return !scarce() && (exceeds(kTokens) || exceeds(kInputTokens));
}

}  // namespace aurora::capacity
