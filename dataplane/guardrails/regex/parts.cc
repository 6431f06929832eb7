#include "dataplane/guardrails/regex/parts.h"

#include <algorithm>

namespace aurora::regex {
namespace {

using Kind = PatternPart::Kind;

bool IsDecimal(char c) {
  return c >= '0' && c <= '9';
}

size_t Utf8Size(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text.front());
  const size_t size = lead < 0xC0 ? 1 : lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4;
  return std::min(size, text.size());
}

// Size of "{3}", "{3,}" or "{3,5}" at the front; 0: the brace stands for itself.
size_t RepeatSize(std::string_view text) {
  size_t at = 1;
  const auto digits = [&] {
    const size_t begin = at;
    while (at < text.size() && IsDecimal(text[at])) {
      ++at;
    }
    constexpr size_t kDigitsMax = 9;  // RE2 takes a longer number, or one with a leading zero, for text
    return at == begin + 1 || (at > begin && at - begin <= kDigitsMax && text[begin] != '0');
  };
  if (!digits()) {
    return 0;
  }
  if (at < text.size() && text[at] == ',') {
    if (!text.substr(++at).starts_with('}') && !digits()) {
      return 0;
    }
  }
  return at < text.size() && text[at] == '}' ? at + 1 : 0;
}

// Size of an escape that stands for one character or class: \d, \pN, \p{Greek}, \x41, \x{10FFFF}, \123.
size_t EscapeSize(std::string_view text) {
  const char kind = text.size() > 1 ? text[1] : '\0';
  if ((kind == 'p' || kind == 'P' || kind == 'x') && text.size() > 2) {
    return text[2] == '{' ? text.find('}') + 1 : kind == 'x' ? std::min<size_t>(4, text.size()) : 3;
  }
  if (IsDecimal(kind)) {
    size_t size = 2;
    while (size < text.size() && size < 4 && text[size] >= '0' && text[size] <= '7') {
      ++size;
    }
    return size;
  }
  return 1 + Utf8Size(text.substr(1));
}

// Size of "[a-z]", with classes such as [:alpha:] inside.
size_t ClassSize(std::string_view text) {
  size_t at = text.size() > 1 && text[1] == '^' ? 2 : 1;
  at += at < text.size() && text[at] == ']' ? 1u : 0u;  // a bracket in the first place stands for itself
  while (at < text.size() && text[at] != ']') {
    if (text[at] == '\\') {
      at += 2;
    } else if (text.substr(at, 2) == "[:" && text.find(":]", at) != std::string_view::npos) {
      at = text.find(":]", at) + 2;
    } else {
      ++at;
    }
  }
  return std::min(at + 1, text.size());
}

}  // namespace

std::string_view PatternReader::Take(size_t size) {
  const std::string_view taken = rest_.substr(0, size);
  rest_.remove_prefix(taken.size());
  return taken;
}

bool PatternReader::Next(PatternPart& part) {
  while (rest_.starts_with(quoted_ ? "\\E" : "\\Q")) {
    quoted_ = !quoted_;
    Take(2);
  }
  if (rest_.empty()) {
    return false;
  }
  if (quoted_) {
    part = {Kind::kCharacter, Take(Utf8Size(rest_))};
    return true;
  }
  switch (rest_.front()) {
    case '\\':
      part = Escape();
      return true;
    case '[':
      part = {Kind::kClass, Take(ClassSize(rest_))};
      return true;
    case '(':
      part = Group();
      return true;
    case '{': {
      const size_t size = RepeatSize(rest_);
      part = {size > 0 ? Kind::kRepeat : Kind::kCharacter, Take(std::max<size_t>(size, 1))};
      return true;
    }
    case '.':
      part = {Kind::kClass, Take(1)};
      return true;
    case '$':
      part = {Kind::kEnd, Take(1)};
      return true;
    case '^':
      part = {Kind::kBegin, Take(1)};
      return true;
    case ')':
      part = {Kind::kClose, Take(1)};
      return true;
    case '|':
      part = {Kind::kOr, Take(1)};
      return true;
    case '*':
    case '+':
    case '?':
      part = {Kind::kRepeat, Take(1)};
      return true;
    default:
      part = {Kind::kCharacter, Take(Utf8Size(rest_))};
      return true;
  }
}

PatternPart PatternReader::Escape() {
  return rest_.starts_with("\\A") ? PatternPart{Kind::kBegin, Take(2)}
                                  : PatternPart{Kind::kEscape, Take(EscapeSize(rest_))};
}

PatternPart PatternReader::Group() {
  if (!rest_.starts_with("(?")) {
    return {Kind::kOpen, Take(1)};
  }
  if (rest_.starts_with("(?P<") || rest_.starts_with("(?<")) {
    return {Kind::kOpen, Take(rest_.find('>') + 1)};
  }
  const std::string_view flags = Take(rest_.find_first_of(":)") + 1);
  return {flags.ends_with(')') ? Kind::kFlags : Kind::kOpen, flags};
}

}  // namespace aurora::regex
