// E-mail and IP addresses.
#include <algorithm>
#include <iterator>

#include "absl/strings/ascii.h"
#include "dataplane/guardrails/pii/pii.h"

namespace aurora::pii {
namespace {

constexpr size_t kDomainMax = 253;
constexpr size_t kLabelMax = 63;
constexpr size_t kRemotePathMax = 78;

// What follows the last dot in names such as "logo@2x.png" and "getty@tty1.service". None is a top-level domain.
constexpr std::string_view kFileEndings[] = {
    "avif", "bmp",  "cjs",   "css",  "gif", "gz",  "heic", "html", "ico",     "jar",    "jpeg", "jpg",
    "js",   "json", "jsx",   "mjs",  "pdf", "png", "scss", "svg",  "service", "socket", "tar",  "tgz",
    "tif",  "tiff", "timer", "toml", "ts",  "tsx", "txt",  "wasm", "webp",    "xml",    "yaml", "yml"};

// Whether the character before a place belongs to the same word. Punctuation does only if it follows a letter or a
// digit: it joins "ann.lee", but it is not a part of "'ann" or "**ann".
bool InWord(std::string_view text, size_t at) {
  if (at == 0 || !IsLocal(text[at - 1])) {
    return false;
  }
  if (!IsAlnum(text[at - 1]) && !IsWideLetter(text[at - 1])) {
    const std::string_view before = text.substr(0, at);
    return (at > 1 && IsAlnum(text[at - 2])) ||
           (before.ends_with("..") && at > 2 && (IsAlnum(text[at - 3]) || IsWideLetter(text[at - 3])));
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

bool IsFileEnding(std::string_view label) {
  return std::any_of(std::begin(kFileEndings), std::end(kFileEndings), [label](std::string_view ending) {
    return std::equal(label.begin(), label.end(), ending.begin(), ending.end(),
                      [](char a, char b) { return (a | 0x20) == b; });
  });
}

bool IsTopLevel(std::string_view label) {
  return IsLabel(label) && label.size() >= 2 && !IsFileEnding(label) &&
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
    if (const std::string_view word = label.substr(0, label.find('-'));
        labels > 1 && end <= kDomainMax && IsTopLevel(word)) {
      size = begin + word.size();  // a dash may follow an address
    }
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

// "4.17.21-rc.final", as in the name of a package. "163.com" is a domain.
bool IsVersion(std::string_view run) {
  size_t at = run.starts_with('v') ? 1 : 0;
  for (int number = 0; number < 2; ++number) {
    const size_t end = run.find_first_not_of("0123456789", at);
    if (end == at || end == std::string_view::npos || run[end] != '.') {
      return false;
    }
    at = end + 1;
  }
  return true;
}

// "x@self.weight" and "q@k.transpose(" are products of matrices. "self.com" is a domain.
bool IsAttribute(std::string_view domain, char next) {
  constexpr size_t kUsualTopLevelMax = 3;
  constexpr size_t kVariableMax = 2;
  const bool of_variable = domain.starts_with("self.") || (next == '(' && domain.find('.') <= kVariableMax);
  return of_variable && domain.size() - domain.rfind('.') - 1 > kUsualTopLevelMax;
}

// Whether the path of a remote login follows, as git and scp write it: ":org/app.git", ":/srv", ":~/app". Any other
// relative path could as well be a password.
Match IsRemotePath(const Sight& s, size_t colon) {
  if (s.At(colon) != ':') {
    return Match::kNo;
  }
  size_t at = colon + 1;
  while (at - colon <= kRemotePathMax &&
         (IsAlnum(s.At(at)) || std::string_view("._-~/").find(s.At(at)) != std::string_view::npos)) {
    ++at;
  }
  std::string_view path = s.text.substr(colon + 1, at - colon - 1);
  if (path.starts_with('/') || path.starts_with("~/") || path.starts_with("./")) {
    return Match::kYes;
  }
  if (s.Cut(at)) {
    return Match::kOpen;
  }
  path = path.substr(0, path.find_last_not_of("./") + 1);
  return path.ends_with(".git") && path.find('/') != std::string_view::npos ? Match::kYes : Match::kNo;
}

// The domain of an address, from `domain` on.
Span MatchDomain(const Sight& s, size_t domain) {
  size_t at = domain;
  while (at < s.text.size() && IsDomain(s.text[at]) && at - domain <= kDomainMax) {
    ++at;
  }
  if (s.Cut(at)) {
    return {Match::kOpen};
  }
  const std::string_view run = s.text.substr(domain, at - domain);
  const size_t size = DomainSize(run);
  if (size == 0 || IsVersion(run) || IsAttribute(run.substr(0, size), s.At(domain + size))) {
    return {};
  }
  const Match remote = IsRemotePath(s, domain + size);
  return remote == Match::kNo ? Span{Match::kYes, domain + size} : remote == Match::kOpen ? Span{Match::kOpen} : Span{};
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
    while (at < text.size() && absl::ascii_isxdigit(static_cast<unsigned char>(text[at]))) {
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

// Addresses that are the same everywhere, and so say nothing about a person: loopback, "any", link-local, the local
// multicast groups, broadcast, masks, and whole networks such as 10.0.0.0.
bool IsCommonIpv4(std::string_view address) {
  constexpr std::string_view kFronts[] = {"127.", "0.", "169.254.", "224.0.0.", "255.255."};
  return address.ends_with(".0.0") ||
         std::any_of(std::begin(kFronts), std::end(kFronts),
                     [address](std::string_view front) { return address.starts_with(front); });
}

// The same for IPv6. Two short groups around "::" are no assigned address, but a slice or a name: "a[1::2]", "f32::E".
bool IsCommonIpv6(std::string_view address) {
  constexpr size_t kShortGroup = 3;
  if (address.find('.') != std::string_view::npos) {
    return address.starts_with("::") && IsCommonIpv4(address.substr(address.rfind(':') + 1));
  }
  const size_t gap = address.find("::");
  const bool loopback = address.find_first_not_of("0:") >= address.size() - 1 && address.back() <= '1';
  return loopback || (gap <= kShortGroup && address.find(':') == gap && address.rfind(':') == gap + 1 &&
                      address.size() - gap - 2 <= kShortGroup);
}

// As in "lib-1.2.3.4", but not the second address of a range.
bool IsJoinedToWord(const Sight& s, char before) {
  const bool range = before == '-' && s.begin > 2 && IsDigit(s.text[s.begin - 2]) && !IsLetter(s.text[s.begin - 3]);
  return !range && (before == '.' || before == '_' || before == '-') && s.begin > 1 && IsAlnum(s.text[s.begin - 2]);
}

// A run of hexadecimal digits, colons and dots, without what follows an IPv6 address in it. `next`: the byte after it.
std::string_view WithoutEnding(std::string_view run, char next) {
  if (IsAlnum(next)) {  // the last group begins a word, such as the name of a port
    run = run.substr(0, run.find_last_of(":.") + 1);
    run = run.ends_with("::") ? "" : run;
  }
  run = run.substr(0, run.find(".."));
  run.remove_suffix(run.ends_with('.') ? 1 : 0);  // the end of a sentence
  if (run.ends_with(':') && !run.ends_with("::")) {
    run.remove_suffix(1);
  }
  return run;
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
  return s.At(at) != '@' || local.back() == '.' || local == "git" ? Span{} : MatchDomain(s, at + 1);
}

Span MatchIpAddress(const Sight& s) {
  constexpr size_t kLongest = 45;  // an IPv6 address that ends in an IPv4 address
  const char before = s.begin > 0 ? s.text[s.begin - 1] : ' ';
  if (IsJoinedToWord(s, before)) {
    return {};
  }
  size_t at = s.begin;
  bool colon = false;
  while (at < s.text.size() && at - s.begin <= kLongest + 1 &&
         (absl::ascii_isxdigit(static_cast<unsigned char>(s.text[at])) || s.text[at] == ':' || s.text[at] == '.')) {
    colon = colon || s.text[at] == ':';
    ++at;
  }
  const bool too_long = at - s.begin > kLongest + 1;
  if (!too_long && s.Cut(at)) {
    return {Match::kOpen};
  }
  std::string_view run = s.text.substr(s.begin, at - s.begin);
  if (const size_t dotted = DottedSize(run); dotted > 0) {
    // "192.0.2.1:8080" is an address with a port, "1.2.3.4.5" none at all.
    const size_t end = s.begin + dotted;
    const bool whole = !IsAlnum(s.At(s.At(end) == '.' ? end + 1 : end));
    return whole && !IsCommonIpv4(run.substr(0, dotted)) ? Span{Match::kYes, end} : Span{};
  }
  if (too_long) {
    return {};
  }
  run = WithoutEnding(run, s.At(at));
  // "ip:2001:db8::1" has a label, but a fingerprint such as "ab:12:..." is one longer value.
  const bool continues = before == ':' && (s.begin < 2 || s.text[s.begin - 2] == ':' ||
                                           (absl::ascii_isxdigit(static_cast<unsigned char>(s.text[s.begin - 2])) &&
                                            run.find("::") == std::string_view::npos && run.find(':') <= 2));
  return colon && !continues && IsIpv6(run) && !IsCommonIpv6(run) ? Span{Match::kYes, s.begin + run.size()} : Span{};
}

}  // namespace aurora::pii
