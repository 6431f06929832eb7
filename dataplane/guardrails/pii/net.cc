// E-mail and IP addresses.
#include <algorithm>

#include "dataplane/guardrails/pii/pii.h"

namespace aurora::pii {
namespace {

constexpr size_t kLocalMax = 64;
constexpr size_t kDomainMax = 253;
constexpr size_t kLabelMax = 63;

// Whether the character before a place belongs to the same word.
bool InWord(std::string_view text, size_t at) {
  if (at == 0 || !IsLocal(text[at - 1])) {
    return false;
  }
  const bool rest_of_character = (static_cast<unsigned char>(text[at - 1]) & 0xC0) == 0x80;
  return !rest_of_character ||
         (at > 1 && static_cast<unsigned char>(text[at - 2]) >= 0xC3 && IsWideLetter(text[at - 2]));
}

bool IsDomain(char c) {
  return IsAlnum(c) || IsWideLetter(c) || c == '-' || c == '.';
}

bool IsLabel(std::string_view label) {
  return !label.empty() && label.size() <= kLabelMax && label.front() != '-' && label.back() != '-';
}

bool IsTopLevel(std::string_view label) {
  return IsLabel(label) && label.size() >= 2 &&
         (label.starts_with("xn--") ||
          std::none_of(label.begin(), label.end(), [](char c) { return !IsLetter(c) && !IsWideLetter(c); }));
}

// Size of the longest domain at the front of a run of its characters; 0: there is none.
size_t DomainSize(std::string_view run) {
  size_t size = 0;
  size_t begin = 0;
  for (int labels = 1; begin < run.size(); ++labels) {
    const size_t end = std::min(run.find('.', begin), run.size());
    const std::string_view label = run.substr(begin, end - begin);
    if (!IsLabel(label) || end > kDomainMax) {
      break;
    }
    if (labels > 1 && IsTopLevel(label)) {
      size = end;
    }
    begin = end + 1;
  }
  return size;
}

int HexValue(char c) {
  return IsDigit(c) ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

// Size of "192.0.2.1" at the front of the text; 0: there is none.
size_t DottedSize(std::string_view text) {
  size_t at = 0;
  for (int part = 0; part < 4; ++part) {
    if (part > 0 && (at >= text.size() || text[at++] != '.')) {
      return 0;
    }
    const size_t begin = at;
    int value = 0;
    while (at < text.size() && IsDigit(text[at]) && at - begin < 3) {
      value = value * 10 + (text[at++] - '0');
    }
    if (at == begin || value > 255 || (at - begin > 1 && text[begin] == '0')) {
      return 0;
    }
  }
  return at;
}

bool IsIpv6(std::string_view text) {
  int groups = 0;
  bool gap = false;  // "::" stands for at least one group
  bool digit = false;
  size_t at = 0;
  if (text.starts_with("::")) {
    gap = true;
    at = 2;
  }
  while (at < text.size()) {
    if (DottedSize(text.substr(at)) == text.size() - at) {
      groups += 2;
      digit = true;
      break;
    }
    const size_t begin = at;
    while (at < text.size() && HexValue(text[at]) >= 0) {
      digit = digit || IsDigit(text[at]);
      ++at;
    }
    if (at == begin || at - begin > 4) {
      return false;
    }
    ++groups;
    if (at == text.size()) {
      break;
    }
    if (text[at++] != ':' || at == text.size()) {
      return false;
    }
    if (text[at] == ':') {
      if (gap) {
        return false;
      }
      gap = true;
      ++at;
    }
  }
  // Words such as "face::add" are names of program parts far more often than addresses.
  return digit && groups > 0 && (gap ? groups < 8 : groups == 8);
}

}  // namespace

Span MatchEmail(const Sight& s) {
  if (InWord(s.text, s.begin)) {
    return {};
  }
  size_t at = s.begin;
  while (at < s.text.size() && IsLocal(s.text[at]) && at - s.begin <= kLocalMax) {
    ++at;
  }
  const std::string_view local = s.text.substr(s.begin, at - s.begin);
  if (local.empty() || local.size() > kLocalMax ||
      !(IsAlnum(local.front()) || IsWideLetter(local.front()) || local.front() == '_') ||
      local.find("..") != std::string_view::npos) {
    return {};
  }
  if (s.Cut(at)) {
    return {Match::kOpen};
  }
  if (s.At(at) != '@' || local.back() == '.') {
    return {};
  }
  const size_t domain = ++at;
  while (at < s.text.size() && IsDomain(s.text[at]) && at - domain <= kDomainMax) {
    ++at;
  }
  if (s.Cut(at)) {
    return {Match::kOpen};
  }
  const size_t size = DomainSize(s.text.substr(domain, at - domain));
  return size == 0 ? Span{} : Span{Match::kYes, domain + size};
}

Span MatchIpAddress(const Sight& s) {
  constexpr size_t kLongest = 45;  // an IPv6 address that ends in an IPv4 address
  const char before = s.begin > 0 ? s.text[s.begin - 1] : ' ';
  if (before == ':' || before == '.' || before == '_' || before == '-') {
    return {};
  }
  size_t at = s.begin;
  bool colon = false;
  while (at < s.text.size() && at - s.begin <= kLongest + 1 &&
         (HexValue(s.text[at]) >= 0 || s.text[at] == ':' || s.text[at] == '.')) {
    colon = colon || s.text[at] == ':';
    ++at;
  }
  if (at - s.begin > kLongest + 1) {
    return {};
  }
  if (s.Cut(at)) {
    return {Match::kOpen};
  }
  if (IsAlnum(s.At(at)) || s.At(at) == '_') {
    return {};
  }
  std::string_view run = s.text.substr(s.begin, at - s.begin);
  while (!run.empty() && run.back() == '.') {
    run.remove_suffix(1);  // the end of a sentence
  }
  if (const size_t dotted = DottedSize(run); dotted > 0) {
    // "192.0.2.1:8080" is an address with a port, "1.2.3.4.5" none at all.
    return dotted == run.size() || run[dotted] == ':' ? Span{Match::kYes, s.begin + dotted} : Span{};
  }
  if (run.ends_with(':') && !run.ends_with("::")) {
    run.remove_suffix(1);
  }
  return colon && IsIpv6(run) ? Span{Match::kYes, s.begin + run.size()} : Span{};
}

}  // namespace aurora::pii
