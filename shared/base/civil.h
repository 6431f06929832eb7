// Civil dates: days since 1970-01-01 to a date of the proleptic Gregorian calendar, and back, computed by std::chrono.
// Thread: pure functions. Bounds: years from -32767 to 32767. Errors: none; the caller checks that the date exists.
// Always: each is the inverse of the other.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace aurora {

struct CivilDate {
  int64_t year = 1970;
  int month = 1;  // 1 to 12
  int day = 1;    // 1 to 31
  bool operator==(const CivilDate&) const = default;
};

constexpr int64_t DaysFromCivil(const CivilDate& date) {
  const std::chrono::sys_days days = std::chrono::year(static_cast<int>(date.year)) / date.month / date.day;
  return days.time_since_epoch().count();
}

constexpr CivilDate CivilFromDays(int64_t days) {
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(days))};
  return {static_cast<int>(date.year()), static_cast<int>(static_cast<unsigned>(date.month())),
          static_cast<int>(static_cast<unsigned>(date.day()))};
}

// Appends a time since 1970 like "2024-05-01T00:00:00Z".
inline void AppendRfc3339(std::string& out, int64_t unix_s) {
  const CivilDate date = CivilFromDays(unix_s / 86400);
  const auto two = [&out](int64_t v) {
    out += static_cast<char>('0' + v / 10 % 10);
    out += static_cast<char>('0' + v % 10);
  };
  two(date.year / 100);
  two(date.year % 100);
  out += '-';
  two(date.month);
  out += '-';
  two(date.day);
  out += 'T';
  two(unix_s % 86400 / 3600);
  out += ':';
  two(unix_s % 3600 / 60);
  out += ':';
  two(unix_s % 60);
  out += 'Z';
}

}  // namespace aurora
