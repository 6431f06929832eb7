#include "dataplane/guardrails/pii/pii.h"

#include <array>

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
bool MayBegin(std::string_view text, size_t at) {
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

}  // namespace

std::string_view NameOf(Entity entity) {
  return Of(entity).name;
}
std::string_view PlaceholderOf(Entity entity) {
  return Of(entity).placeholder;
}

Pii FindPii(std::string_view text, size_t at, uint8_t entities, bool last) {
  while (at < text.size()) {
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

}  // namespace aurora::pii
