#include "tools/aurora-ctl/times.h"

#include <chrono>
#include <ctime>
#include <iomanip>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/civil_time.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/protojson/dates.h"

namespace aurora::ctl {
namespace {

int64_t CurrentSecond() {
  return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch()).count();
}

// A time as a clock shows it, in the zone of this machine unless "UTC" follows it.
struct ClockTime {
  absl::CivilSecond civil;
  bool has_day = false;
  bool is_utc = false;

  int64_t ToUnix() const {
    std::tm parts{};
    parts.tm_year = static_cast<int>(civil.year() - 1900);
    parts.tm_mon = civil.month() - 1;
    parts.tm_mday = civil.day();
    parts.tm_hour = civil.hour();
    parts.tm_min = civil.minute();
    parts.tm_sec = civil.second();
    parts.tm_isdst = -1;
    return is_utc ? ::timegm(&parts) : std::mktime(&parts);
  }

  std::tm PartsOf(std::time_t unix_s) const {
    std::tm parts{};
    is_utc ? ::gmtime_r(&unix_s, &parts) : ::localtime_r(&unix_s, &parts);
    return parts;
  }
};

// A time without a day gets the day of `today_s`.
std::optional<ClockTime> ReadClockTime(const std::string& flag, int64_t today_s) {
  const std::string upper = absl::AsciiStrToUpper(flag);
  absl::string_view text = absl::StripAsciiWhitespace(upper);
  ClockTime time;
  time.is_utc = absl::ConsumeSuffix(&text, " UTC");
  if (!absl::StrContains(text, ':')) {
    return std::nullopt;
  }

  const size_t separator = text.find_first_of(" T");
  time.has_day = separator != absl::string_view::npos;
  std::string day(text.substr(0, separator));
  if (!time.has_day) {
    const std::tm today = time.PartsOf(today_s);
    day = absl::FormatCivilTime(absl::CivilDay(today.tm_year + 1900, today.tm_mon + 1, today.tm_mday));
  }
  const std::string joined = absl::StrCat(day, "T", time.has_day ? text.substr(separator + 1) : text);
  const bool is_valid =
      absl::ParseLenientCivilTime(joined, &time.civil) && time.civil.year() >= 1970 && time.civil.year() <= 9999;
  return is_valid ? std::optional(time) : std::nullopt;
}

// A time without a day is its first occurrence after `after`, or else the latest one that has passed.
absl::StatusOr<google::protobuf::Timestamp> ReadBound(std::string_view field, const std::string& text,
                                                      const std::optional<google::protobuf::Timestamp>& after,
                                                      std::ostream& notes) {
  constexpr int64_t kDaySeconds = 86'400;
  const std::string flag = "--" + std::string(field);
  const int64_t reference_s = after.has_value() ? after->seconds() : CurrentSecond();
  google::protobuf::Timestamp bound;
  const absl::Status status = SetTime(flag, text, field, &bound);
  if (status.ok()) {
    return bound;
  }
  std::optional<ClockTime> time = ReadClockTime(text, reference_s);
  if (!time.has_value()) {
    return InvalidArgument(absl::StrCat(status.message(), R"(; a local time is "14:03" or "2026-07-28 14:03")"));
  }

  if (!time->has_day && after.has_value() && time->ToUnix() < reference_s) {
    time->civil += kDaySeconds;
  } else if (!time->has_day && !after.has_value() && time->ToUnix() > reference_s) {
    time->civil -= kDaySeconds;
  }
  bound.set_seconds(time->ToUnix());

  const std::tm shown = time->PartsOf(bound.seconds());
  notes << flag << " is " << std::put_time(&shown, time->is_utc ? "%F %T UTC" : "%F %T %Z") << " ("
        << protojson::FormatTime(bound.seconds(), 0) << ")\n";
  return bound;
}

}  // namespace

absl::StatusOr<TimeRange> ReadTimeRange(const std::string& since, const std::string& until, std::ostream& notes) {
  TimeRange range;
  if (!since.empty()) {
    AURORA_ASSIGN_OR_RETURN(range.since, ReadBound("since", since, std::nullopt, notes));
  }
  if (!until.empty()) {
    // "--since 7d --until 14:00" means the latest 14:00, and "--since 23:50 --until 00:10" the next day.
    const bool follows_since = ReadClockTime(since, CurrentSecond()).has_value();
    AURORA_ASSIGN_OR_RETURN(range.until, ReadBound("until", until, follows_since ? range.since : std::nullopt, notes));
  }
  return range;
}

bool HasPassed(const google::protobuf::Timestamp& time) {
  return time.seconds() <= CurrentSecond();
}

absl::Status CheckNotPassed(std::string_view flag, const std::string& text, const google::protobuf::Timestamp& time) {
  return HasPassed(time)
             ? InvalidArgument(std::string(flag) + ": " + config::Quoted(text) + " is in the past; want a future time")
             : absl::OkStatus();
}

absl::Status SetTime(std::string_view flag, const std::string& text, std::string_view field,
                     google::protobuf::Timestamp* out) {
  if (const auto span = config::ParseDuration(text); span.has_value()) {
    const int64_t seconds = span->micros() / 1'000'000;
    out->set_seconds(field == "expires_at" ? CurrentSecond() + seconds : CurrentSecond() - seconds);
    return absl::OkStatus();
  }
  AURORA_RETURN_IF_ERROR(WithContext(flag, protojson::ReadDay(text).status()));
  const auto time = protojson::ReadTime(field, text);
  if (!time.ok()) {
    return InvalidArgument(std::string(flag) + ": " + config::Quoted(text) +
                           " is not a time, want \"2026-07-28T10:00:00Z\", \"2026-07-28\" or a duration such as 30d");
  }
  out->set_seconds(time->seconds);
  out->set_nanos(time->nanos);
  return absl::OkStatus();
}

}  // namespace aurora::ctl
