#include <algorithm>
#include <optional>

#include "absl/strings/numbers.h"
#include "dataplane/routing/health/health.h"
#include "shared/base/civil.h"
#include "shared/base/status.h"

namespace aurora::health {
namespace {

constexpr double kMaxSeconds = 3600;

bool IsDigit(char c) { return c >= '0' && c <= '9'; }

int Number(std::string_view s) {
  int v = 0;
  for (const char c : s) {
    if (!IsDigit(c)) {
      return -1;
    }
    v = v * 10 + (c - '0');
  }
  return v;
}

// Parses a date like "Sun, 06 Nov 1994 08:49:37 GMT"; -1 if it is invalid.
int64_t ParseImfDate(std::string_view v) {
  if (v.size() != 29 || v[3] != ',' || v.substr(25) != " GMT" || v[19] != ':' || v[22] != ':') {
    return -1;
  }
  constexpr std::string_view kMonths = "JanFebMarAprMayJunJulAugSepOctNovDec";
  const size_t month = kMonths.find(v.substr(8, 3));
  const int day = Number(v.substr(5, 2));
  const int year = Number(v.substr(12, 4));
  const int hour = Number(v.substr(17, 2));
  const int minute = Number(v.substr(20, 2));
  const int second = Number(v.substr(23, 2));
  if (month == std::string_view::npos || month % 3 != 0 || day < 1 || year < 1970 || hour < 0 || minute < 0 ||
      second < 0) {
    return -1;
  }
  const int64_t days = DaysFromCivil({year, static_cast<int>(month / 3) + 1, day});
  return days * 86400 + hour * 3600 + minute * 60 + second;
}

// A decimal number without a sign or an exponent.
std::optional<double> ParseNumber(std::string_view text) {
  const size_t digits = text.size() - static_cast<size_t>(std::count(text.begin(), text.end(), '.'));
  double value = 0;
  if (digits == 0 || digits + 1 < text.size() || !std::all_of(text.begin(), text.end(), [](char c) {
        return IsDigit(c) || c == '.';
      }) || !absl::SimpleAtod(Absl(text), &value)) {
    return std::nullopt;
  }
  return value;
}

}  // namespace

Duration ParseRetryAfter(std::string_view value, int64_t unix_s, Duration fallback) {
  const std::optional<double> seconds = ParseNumber(value);
  if (seconds.has_value()) {
    return Duration::Micros(static_cast<int64_t>(std::min(*seconds, kMaxSeconds) * 1e6));
  }
  const int64_t at = ParseImfDate(value);
  return at < 0 ? fallback
                : Duration::Seconds(std::clamp<int64_t>(at - unix_s, 0, static_cast<int64_t>(kMaxSeconds)));
}

Duration ParsePause(std::string_view milliseconds, std::string_view retry_after, int64_t unix_s, Duration fallback) {
  const std::optional<double> ms = ParseNumber(milliseconds);
  return ms.has_value() ? Duration::Micros(static_cast<int64_t>(std::min(*ms, kMaxSeconds * 1e3) * 1e3))
                        : ParseRetryAfter(retry_after, unix_s, fallback);
}

Duration ParseReset(std::string_view value) {
  double seconds = 0;
  while (!value.empty()) {
    const size_t digits = std::min(value.find_first_not_of("0123456789."), value.size());
    const std::optional<double> number = ParseNumber(value.substr(0, digits));
    const std::string_view unit = value.substr(digits, value.find_first_of("0123456789", digits) - digits);
    const double factor = unit == "ms" ? 1e-3 : unit == "s" ? 1 : unit == "m" ? 60 : unit == "h" ? 3600 : -1;
    if (!number.has_value() || factor < 0) {
      return {};
    }
    seconds += *number * factor;
    value.remove_prefix(digits + unit.size());
  }
  return Duration::Micros(static_cast<int64_t>(std::min(seconds, kMaxSeconds) * 1e6));
}

}  // namespace aurora::health
