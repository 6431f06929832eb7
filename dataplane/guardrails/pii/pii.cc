#include "dataplane/guardrails/pii/pii.h"

#include <algorithm>
#include <array>

#include "dataplane/base/scan/scan.h"

namespace aurora::pii {
namespace {

struct Matcher {
  Entity entity;
  std::string_view name;
  std::string_view placeholder;
  Span (*match)(const Sight&);
};

// In this order: what fits two formats is named by the stricter one.
constexpr std::array<Matcher, 6> kMatchers = {{
    {kEmail, "email", "[EMAIL]", MatchEmail},
    {kIban, "iban", "[IBAN]", MatchIban},
    {kCreditCard, "credit_card", "[CREDIT_CARD]", MatchCard},
    {kUsSsn, "us_ssn", "[US_SSN]", MatchSsn},
    {kIpAddress, "ip_address", "[IP_ADDRESS]", MatchIpAddress},
    {kPhone, "phone", "[PHONE]", MatchPhone},
}};

const Matcher& Of(Entity entity) {
  for (const Matcher& matcher : kMatchers) {
    if (matcher.entity == entity) {
      return matcher;
    }
  }
  return kMatchers[0];
}

// Every find begins with one of these, and not within a word or number.
[[gnu::always_inline]] inline bool MayBegin(std::string_view text, size_t at) {
  const char c = text[at];
  const auto byte = static_cast<unsigned char>(c);
  const bool letter = IsAlnum(c) || c == '_' || (byte >= 0xC3 && byte < 0xE0);
  return (letter || c == '+' || c == '(' || c == ':') && (at == 0 || !IsAlnum(text[at - 1]));
}

size_t EndOfLetters(std::string_view text, size_t at) {
  while (at < text.size() && IsLetter(text[at])) {
    ++at;
  }
  return at;
}

// Whether a word of letters that ends here may be a part of a find.
bool MayGoOn(std::string_view text, size_t end) {
  return end == text.size() || IsLocal(text[end]) || text[end] == '@' || text[end] == ':';
}

Pii FindAt(const Sight& sight, uint8_t entities) {
  for (const Matcher& matcher : kMatchers) {
    if ((entities & matcher.entity) == 0) {
      continue;
    }
    if (const Span span = matcher.match(sight); span.match != Match::kNo) {
      return {span.match, sight.begin, span.end, matcher.entity};
    }
  }
  return {};
}

// The first find that begins in [at, limit).
[[gnu::noinline]] Pii FindBetween(std::string_view text, size_t at, size_t limit, uint8_t entities, bool last) {
  while (at < limit) {
    const size_t end = EndOfLetters(text, at);
    if ((end == at || MayGoOn(text, end)) && MayBegin(text, at)) {
      if (const Pii found = FindAt({text, at, last}, entities); found.match != Match::kNo) {
        return found;
      }
    }
    at = end + 1;  // nothing begins behind a letter, so each word is read once
  }
  return {};
}

// Whether so many digits follow in groups, with up to three separators between two of them.
bool HasDigits(std::string_view text, size_t at, size_t wanted) {
  constexpr size_t kGapMax = 3;
  static_assert(kGapMax < scan::kDigitReach);
  if (text.size() - at < wanted || text[at + wanted - 1] > '9') {  // digits and separators precede the letters
    return false;
  }
  for (size_t gap = 0; at < text.size() && wanted > 0; ++at) {
    const char c = text[at];
    if (IsDigit(c)) {
      --wanted;
      gap = 0;
    } else if (++gap > kGapMax || (c != ' ' && c != '-' && c != '.' && c != '/' && c != '(' && c != ')')) {
      break;
    }
  }
  return wanted == 0;
}

// Every find has an anchor: the @ of an e-mail address, and the first digit of anything else. False: no find has its
// anchor at this digit or @.
bool MayBeAnchor(std::string_view text, size_t at, uint8_t entities) {
  constexpr size_t kPhoneDigitsMin = 8;  // cards and SSNs have more
  constexpr size_t kIpv4DigitsMin = 4;
  constexpr size_t kIpv6GroupMax = 4;
  if (text[at] == '@') {
    return (entities & kEmail) != 0;
  }
  const bool iban = at >= 2 && IsLetter(text[at - 1]) && IsLetter(text[at - 2]) && MayBegin(text, at - 2);
  if (iban || (entities & kIpAddress) == 0) {
    return iban || HasDigits(text, at, kPhoneDigitsMin);
  }
  const std::string_view around = text.substr(at - std::min(at, kIpv6GroupMax), 2 * kIpv6GroupMax + 1);
  return HasDigits(text, at, kIpv4DigitsMin) || around.find(':') != std::string_view::npos;
}

// The earliest place from `at` on where a find with this anchor may begin.
size_t EarliestBegin(std::string_view text, size_t at, size_t anchor) {
  size_t begin = anchor;
  while (begin > at && anchor - begin < kLocalMax &&
         (IsLocal(text[begin - 1]) || text[begin - 1] == ':' || text[begin - 1] == '(')) {
    --begin;
  }
  return begin;
}

size_t EndOfAnchor(std::string_view text, size_t at) {
  const bool number = IsDigit(text[at++]);
  while (number && at < text.size() && IsDigit(text[at])) {
    ++at;
  }
  return at;
}

}  // namespace

std::string_view NameOf(Entity entity) {
  return Of(entity).name;
}
std::string_view PlaceholderOf(Entity entity) {
  return Of(entity).placeholder;
}

[[gnu::flatten]] Pii FindPii(std::string_view text, size_t at, uint8_t entities, bool last) {
  // What begins after this may be open, and its anchor may be yet to come.
  const size_t decided = last ? text.size() : text.size() - std::min(text.size(), kPiiBytesMax);
  // Only an IPv6 address can have an anchor that no other digit follows closely.
  const scan::LoneDigits lone = (entities & kIpAddress) != 0 ? scan::LoneDigits::kFind : scan::LoneDigits::kSkip;
  for (size_t next = at; at < decided && (next = scan::FindDigitOrAt(text, next, lone)) != scan::kNone;
       next = EndOfAnchor(text, next)) {
    if (!MayBeAnchor(text, next, entities)) {
      continue;
    }
    const size_t limit = std::min(next + 1, decided);
    const Pii found = FindBetween(text, EarliestBegin(text, at, next), limit, entities, last);
    if (found.match != Match::kNo) {
      return found;
    }
    at = limit;
  }
  return FindPiiPlainly(text, std::max(at, decided), entities, last);
}

Pii FindPiiPlainly(std::string_view text, size_t at, uint8_t entities, bool last) {
  return FindBetween(text, at, text.size(), entities, last);
}

}  // namespace aurora::pii
