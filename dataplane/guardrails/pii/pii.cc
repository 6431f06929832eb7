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

// The end of the plain word that begins at `at`, or `at` itself if the word may be a part of a find.
size_t SkipWord(std::string_view text, size_t at) {
  size_t end = at;
  while (end < text.size() && IsLetter(text[end])) {
    ++end;
  }
  return end < text.size() && !IsLocal(text[end]) && text[end] != '@' && text[end] != ':' ? end : at;
}

}  // namespace

std::string_view NameOf(Entity entity) {
  return Of(entity).name;
}
std::string_view PlaceholderOf(Entity entity) {
  return Of(entity).placeholder;
}

Pii FindPii(std::string_view text, size_t at, uint8_t entities, bool last) {
  for (; at < text.size(); ++at) {
    at = SkipWord(text, at);
    if (!MayBegin(text, at)) {
      continue;
    }
    for (const Matcher& matcher : kMatchers) {
      if ((entities & matcher.entity) == 0) {
        continue;
      }
      const Span span = matcher.match({text, at, last});
      if (span.match != Match::kNo) {
        return {span.match, at, span.end, matcher.entity};
      }
    }
  }
  return {};
}

}  // namespace aurora::pii
