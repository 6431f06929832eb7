#include "shared/protojson/typed.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <string>

#include "shared/base/status.h"
#include "shared/config/value.h"

namespace aurora::protojson {
namespace {

constexpr size_t kGroup = 3;  // digits between two signs that part thousands
constexpr size_t kTextMax = 64;

bool IsDigit(char c) {
  return c >= '0' && c <= '9';
}

// "1.000.000": groups of three digits behind the first.
bool HasGroups(std::string_view text, char sign) {
  size_t at = text.find(sign);
  if (at == 0 || at > kGroup) {
    return false;
  }
  while (at != std::string_view::npos) {
    const size_t next = text.find(sign, at + 1);
    if (std::min(next, text.size()) - at - 1 != kGroup) {
      return false;
    }
    at = next;
  }
  return true;
}

std::string Without(std::string_view text, char sign) {
  std::string out(text);
  std::erase(out, sign);
  return out;
}

absl::Status NotAllowed(std::string_view text, std::string_view want) {
  return InvalidArgument(config::Quoted(text) + " is not allowed, want " + std::string(want));
}

absl::Status NoNumber(std::string_view text) {
  return NotAllowed(text, "a number such as 12.5");
}

// `small` has three decimals, so it needs fewer or more to be accepted.
absl::Status Ambiguous(std::string_view text, const std::string& small, const std::string& large) {
  std::string shortest = small.substr(0, small.find_last_not_of('0') + 1);
  shortest.resize(shortest.size() - (shortest.ends_with('.') ? 1 : 0));
  return InvalidArgument("\"" + std::string(config::Trim(text)) + "\" can mean " + shortest + " or " + large +
                         "; write " + (shortest == small ? small + "0" : shortest) + " or " + large);
}

// The same number with a point before its decimals, and nothing else but digits.
absl::StatusOr<std::string> Plain(std::string_view text) {
  std::string out;
  for (const char c : config::Trim(text)) {
    if (c != ' ' && c != '_' && c != '\'') {
      out += c;
    }
  }
  const std::string sign = out.starts_with('-') ? "-" : "";
  out.erase(0, out.starts_with('-') || out.starts_with('+') ? 1 : 0);
  const auto known = [](char c) { return IsDigit(c) || c == '.' || c == ','; };
  if (out.empty() || out.size() > kTextMax || !std::all_of(out.begin(), out.end(), known) || !IsDigit(out.back())) {
    return NoNumber(text);
  }
  const size_t last = out.find_last_of(".,");
  if (last == std::string::npos) {
    return sign + out;
  }
  const char decimal = out[last];
  const char other = decimal == '.' ? ',' : '.';
  const std::string_view front = std::string_view(out).substr(0, last);
  if (front.find(other) != std::string_view::npos) {  // 1,234.5: the last sign is the decimal one
    return HasGroups(front, other) && front.find(decimal) == std::string_view::npos
               ? sign + Without(front, other) + "." + out.substr(last + 1)
               : absl::StatusOr<std::string>(NoNumber(text));
  }
  if (front.find(decimal) != std::string_view::npos) {  // 1.234.567
    return HasGroups(out, decimal) ? sign + Without(out, decimal) : absl::StatusOr<std::string>(NoNumber(text));
  }
  std::string small = sign + std::string(front.empty() ? "0" : front) + "." + out.substr(last + 1);
  if (HasGroups(out, decimal) && front != "0") {
    return Ambiguous(text, small, sign + Without(out, decimal));
  }
  return small;
}

}  // namespace

absl::StatusOr<double> ReadNumber(std::string_view text) {
  AURORA_ASSIGN_OR_RETURN(const std::string plain, Plain(text));
  double value = 0;
  const auto parsed = std::from_chars(plain.data(), plain.data() + plain.size(), value);
  return parsed.ec == std::errc() && std::isfinite(value) ? absl::StatusOr<double>(value) : NoNumber(text);
}

absl::StatusOr<int64_t> ReadWhole(std::string_view text) {
  AURORA_ASSIGN_OR_RETURN(std::string plain, Plain(text));
  if (const size_t point = plain.find('.'); point != std::string::npos) {
    if (plain.find_first_not_of('0', point + 1) != std::string::npos) {
      return NotAllowed(text, "a whole number");
    }
    plain.resize(point);
  }
  int64_t value = 0;
  const auto parsed = std::from_chars(plain.data(), plain.data() + plain.size(), value);
  return parsed.ec == std::errc() ? absl::StatusOr<int64_t>(value) : NotAllowed(text, "a smaller number");
}

}  // namespace aurora::protojson
