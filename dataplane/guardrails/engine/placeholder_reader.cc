#include "dataplane/guardrails/engine/placeholder_reader.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "dataplane/guardrails/engine/originals.h"

namespace aurora::guard {
namespace {

constexpr std::string_view kHashCharacters = "0123456789ABCDEF";
constexpr size_t kHashDigits = 12;
// A hash with this many digits more or less is taken for a miscopied one.
constexpr size_t kMiscopiedDigits = 2;

}  // namespace

Mention PlaceholderReader::ReadExact(size_t at) const {
  const std::string_view rest = text_.substr(at, Originals::kPlaceholderMax);
  const size_t close = rest.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_", 1);
  if (close == std::string_view::npos) {
    return {!last_ && rest.size() < Originals::kPlaceholderMax ? pii::Match::kOpen : pii::Match::kNo};
  }
  if (rest[close] != ']') {
    return {};
  }

  const size_t separator = rest.find_last_not_of(kHashCharacters, close - 1);
  const bool hashed = rest[separator] == '_' && close - separator - 1 == kHashDigits;
  return {pii::Match::kYes, at + close + 1, std::string(rest.substr(0, close + 1)), hashed};
}

char PlaceholderReader::Peek() {
  starved_ = starved_ || at_ == text_.size();
  return at_ == text_.size() ? '\0' : absl::ascii_toupper(static_cast<uint8_t>(text_[at_]));
}

bool PlaceholderReader::Take(std::string_view upper_case) {
  const size_t begin = at_;
  for (; at_ - begin < upper_case.size(); ++at_) {
    if (Peek() != upper_case[at_ - begin]) {
      at_ = begin;
      return false;
    }
  }
  return true;
}

bool PlaceholderReader::TakeEscaped(std::string_view mark) {
  return Take(std::string(json_ ? 2 : 1, '\\').append(mark));
}

// Also takes the separator behind it.
bool PlaceholderReader::TakeLabel(std::string_view label) {
  const auto take = [this](char c) {
    return Take({&c, 1}) || (c == '_' && (Take("-") || Take(" ") || TakeEscaped("_")));
  };
  return std::ranges::all_of(label, take) && take('_');
}

Mention PlaceholderReader::ReadName(size_t at, std::string_view label) {
  at_ = at;
  if (!TakeLabel(label)) {
    return {};
  }

  // The log does not report prose such as "phone 4155550123".
  const bool joined = text_[at_ - 1] == '_';
  std::string hash;
  for (; hash.size() < kHashDigits + kMiscopiedDigits && kHashCharacters.find(Peek()) != std::string_view::npos;
       ++at_) {
    hash += Peek();
  }
  if (hash.size() < kHashDigits - kMiscopiedDigits || pii::IsAlnum(Peek())) {
    return {};
  }
  return {pii::Match::kYes, at_, "[" + std::string(label) + "_" + hash + "]", joined};
}

// The placeholder of a secret is recognized even if the request has none, so that the log can report it.
Mention PlaceholderReader::ReadAnyName(size_t at, std::span<const std::string> labels) {
  for (const std::string& label : labels) {
    if (Mention name = ReadName(at, label); name.match == pii::Match::kYes) {
      return name;
    }
  }
  return ReadName(at, "SECRET");
}

Mention PlaceholderReader::ReadEnclosed(size_t at, std::span<const std::string> labels) {
  at_ = at;
  const bool escaped = TakeEscaped("[");
  if (!escaped && !Take("[") && !Take("%5B")) {
    return {};
  }

  Mention name = ReadAnyName(at_, labels);
  const bool closed = name.match == pii::Match::kYes && (escaped ? TakeEscaped("]") : Take("]") || Take("%5D"));
  name.end = at_;
  return closed ? name : Mention();
}

Mention PlaceholderReader::ReadBare(size_t at, std::span<const std::string> labels) {
  // An option such as "-p", or an escape such as "\n", may stand directly before it.
  const std::string_view before = text_.substr(0, at);
  const bool in_word = at > 0 && pii::IsAlnum(before.back());
  const bool after_mark = at > 1 && (before[at - 2] == '-' || before[at - 2] == '\\');
  if (in_word && !after_mark && !absl::ascii_isupper(static_cast<uint8_t>(text_[at]))) {
    return {};
  }

  Mention name = ReadAnyName(at, labels);
  const bool names_variable = before.ends_with('$') || before.ends_with("${") || before.ends_with('_');
  const bool in_escape = json_ && before.ends_with('\\') && !before.ends_with("\\\\");
  if (names_variable || in_escape) {
    name.placeholder.clear();
  }
  return name;
}

Mention PlaceholderReader::ReadVariant(size_t at, std::span<const std::string> labels) {
  starved_ = false;
  Mention mention;
  if (const char c = text_[at]; pii::IsAlnum(c)) {
    mention = ReadBare(at, labels);
  } else if (c == '[' || c == '\\' || c == '%') {
    mention = ReadEnclosed(at, labels);
  }
  return starved_ && !last_ ? Mention{pii::Match::kOpen} : mention;
}

}  // namespace aurora::guard
