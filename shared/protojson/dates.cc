#include "shared/protojson/dates.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>

#include "shared/base/civil.h"
#include "shared/base/status.h"
#include "shared/config/value.h"

namespace aurora::protojson {
namespace {

constexpr int64_t kDaySeconds = 86'400;

std::string IsoOf(const CivilDate& date) {
  std::string out;
  AppendRfc3339(out, DaysFromCivil(date) * kDaySeconds);
  return out.substr(0, out.find('T'));
}

bool Exists(const CivilDate& date) {
  return date.month >= 1 && date.month <= 12 && date.day >= 1 && CivilFromDays(DaysFromCivil(date)) == date;
}

}  // namespace

absl::StatusOr<std::optional<int64_t>> ReadDay(std::string_view text) {
  const size_t first = text.find_first_of("-./");
  if (first == std::string_view::npos) {
    return std::nullopt;
  }
  const char sign = text[first];
  std::array<int, 3> parts{};
  std::string_view rest = text;
  for (size_t i = 0; i < parts.size(); ++i) {
    const std::string_view part = rest.substr(0, i < 2 ? rest.find(sign) : rest.size());
    const auto parsed = std::from_chars(part.data(), part.data() + part.size(), parts[i]);
    if (part.empty() || part.size() > 4 || parsed.ec != std::errc() || parsed.ptr != part.data() + part.size()) {
      return std::nullopt;
    }
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  }
  const bool year_first = first == 4;
  const CivilDate date = year_first ? CivilDate{parts[0], parts[1], parts[2]} : CivilDate{parts[2], parts[1], parts[0]};
  const CivilDate american{parts[2], parts[0], parts[1]};  // 12/31/2026
  const bool slashes = sign == '/' && !year_first;
  if (date.year < 1970 || (!Exists(date) && !(slashes && Exists(american)))) {
    return InvalidArgument("\"" + std::string(text) + "\" is not a date, want such as 2026-12-31");
  }
  if (slashes && Exists(date) && Exists(american) && date != american) {
    return InvalidArgument("\"" + std::string(text) + "\" can mean " + IsoOf(date) + " or " + IsoOf(american) +
                           "; write one of them");
  }
  return DaysFromCivil(Exists(date) ? date : american);
}

absl::StatusOr<Time> ReadTime(std::string_view name, std::string_view text) {
  const std::string_view trimmed = config::Trim(text);
  AURORA_ASSIGN_OR_RETURN(const std::optional<int64_t> day, ReadDay(trimmed));
  if (day.has_value()) {
    const bool ends = name == "expires_at" || name == "not_after" || name.ends_with("until");
    constexpr int64_t kLastSecond = 253'402'300'799;  // of the year 9999, which people write for "never"
    return Time{std::min((*day + (ends ? 1 : 0)) * kDaySeconds, kLastSecond), 0};
  }
  const absl::StatusOr<Time> time = ParseTime(trimmed);
  return time.ok() ? time
                   : InvalidArgument(config::Quoted(text) +
                                     " is not allowed, want a date such as 2026-07-28 or an RFC 3339 time such as "
                                     "2026-07-28T10:00:00Z");
}

}  // namespace aurora::protojson
