#include "dataplane/guardrails/regex/needed.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <utility>

#include "dataplane/guardrails/regex/parts.h"

namespace aurora::regex {
namespace {

using Kind = PatternPart::Kind;

constexpr size_t kRepeatsMax = 8;    // of a byte that are looked at
constexpr double kUsualMax = 0.002;  // runs that are more frequent than this save nothing

// How often a byte stands in a text, roughly. Only the order matters.
double Frequency(size_t byte) {
  constexpr std::string_view kOften = " etaoinshrdlu";
  const char c = static_cast<char>(byte);
  return kOften.find(c) != std::string_view::npos ? 0.07 : (byte >= 'a' && byte <= 'z') ? 0.015 : 0.003;
}

double Frequency(const ByteRun& run) {
  double all = 1;
  for (const Bytes& bytes : run) {
    double one = 0;
    for (size_t byte = 0; byte < bytes.size(); ++byte) {
      one += bytes[byte] ? Frequency(byte) : 0;
    }
    all *= std::min(one, 1.0);
  }
  return all;
}

double Frequency(const std::vector<ByteRun>& runs) {
  double all = 0;
  for (const ByteRun& run : runs) {
    all += Frequency(run);
  }
  return all;
}

bool IsAscii(char c) {
  return static_cast<uint8_t>(c) < 0x80;
}

bool IsPunctuation(char c) {
  const char lower = static_cast<char>(c | 0x20);
  return c > ' ' && c < 0x7f && !(lower >= 'a' && lower <= 'z') && !(c >= '0' && c <= '9');
}

void AddRange(char first, char last, Bytes& bytes) {
  for (int c = static_cast<uint8_t>(first); c <= static_cast<uint8_t>(last); ++c) {
    bytes.set(static_cast<size_t>(c));
  }
}

// \d, \w, \s, and characters such as \. that are no letters.
bool AddEscape(std::string_view escape, Bytes& bytes) {
  const char kind = escape.size() == 2 ? escape[1] : '\0';
  switch (kind) {
    case 'w':
      AddRange('a', 'z', bytes);
      AddRange('A', 'Z', bytes);
      bytes.set('_');
      [[fallthrough]];
    case 'd':
      AddRange('0', '9', bytes);
      return true;
    case 's':
      for (const char c : {'\t', '\n', '\f', '\r', ' '}) {
        bytes.set(static_cast<size_t>(c));
      }
      return true;
    default:
      bytes.set(static_cast<uint8_t>(kind));
      return IsPunctuation(kind);
  }
}

// The bytes of [a-z0-9_], if the class has no other members than ASCII characters.
bool AddClass(std::string_view part, Bytes& bytes) {
  if (part.size() < 3 || part[1] == '^' || part.find("[:") != std::string_view::npos) {
    return false;
  }
  std::string_view rest = part.substr(1, part.size() - 2);
  while (!rest.empty()) {
    if (rest.front() == '\\') {
      if (!AddEscape(rest.substr(0, 2), bytes) || (rest.size() > 2 && rest[2] == '-')) {
        return false;
      }
      rest.remove_prefix(2);
      continue;
    }
    const bool range = rest.size() > 2 && rest[1] == '-';
    const char last = range ? rest[2] : rest.front();
    if (!IsAscii(rest.front()) || !IsAscii(last) || (range && last == '\\')) {
      return false;
    }
    AddRange(rest.front(), last, bytes);
    rest.remove_prefix(range ? 3 : 1);
  }
  return true;
}

// Adds the other case. False: a character outside ASCII counts as the same letter, as the Kelvin sign does for k.
bool IgnoreCase(Bytes& bytes) {
  for (const char c : {'k', 's', 'K', 'S'}) {
    if (bytes[static_cast<size_t>(c)]) {
      return false;
    }
  }
  for (size_t c = 'a'; c <= 'z'; ++c) {
    const size_t upper = c - 'a' + 'A';
    bytes[c] = bytes[upper] = bytes[c] || bytes[upper];
  }
  return true;
}

// The bytes of a part that stands for one character, place by place. Empty: unknown.
std::vector<Bytes> BytesOf(const PatternPart& part, bool ignore_case) {
  if (part.kind == Kind::kCharacter && part.text.size() > 1 && !ignore_case) {
    std::vector<Bytes> out(part.text.size());
    for (size_t i = 0; i < out.size(); ++i) {
      out[i].set(static_cast<uint8_t>(part.text[i]));
    }
    return out;
  }
  Bytes bytes;
  bool known = false;
  if (part.kind == Kind::kCharacter && part.text.size() == 1) {
    bytes.set(static_cast<uint8_t>(part.text.front()));
    known = true;
  } else if (part.kind == Kind::kEscape) {
    known = AddEscape(part.text, bytes);
  } else if (part.kind == Kind::kClass) {
    known = AddClass(part.text, bytes);
  }
  return known && (!ignore_case || IgnoreCase(bytes)) ? std::vector<Bytes>{bytes} : std::vector<Bytes>{};
}

struct Repeat {
  size_t least = 1;
  bool more = false;  // the part may be repeated more often
};

Repeat RepeatOf(std::string_view text) {
  if (text.front() != '{') {
    return {text.front() == '+' ? 1u : 0u, true};
  }
  const std::string_view least = text.substr(1, text.find_first_of(",}") - 1);
  size_t number = 0;
  std::from_chars(least.data(), least.data() + least.size(), number);
  return {std::min(number, kRepeatsMax), number > kRepeatsMax || text.find(',') != std::string_view::npos};
}

// What a sequence of parts needs: the best of the runs in it.
class Sequence {
 public:
  void Add(const std::vector<Bytes>& character, Repeat repeat) {
    if (character.empty()) {
      Break();
      return;
    }
    Append(character, repeat.least);
    if (repeat.more) {
      Break();
      Append(character, repeat.least);
    }
  }
  void Consider(std::vector<ByteRun> runs) {
    const double frequency = Frequency(runs);
    if (!runs.empty() && (best_.empty() || frequency < best_frequency_)) {
      best_ = std::move(runs);
      best_frequency_ = frequency;
    }
  }
  // What follows does not adjoin what was before.
  void Break() {
    for (size_t i = 0; i + kRunBytes <= bytes_.size(); ++i) {
      ByteRun run;
      std::copy_n(bytes_.begin() + static_cast<ptrdiff_t>(i), kRunBytes, run.begin());
      Consider({run});
    }
    bytes_.clear();
  }
  std::vector<ByteRun> Take() {
    Break();
    return std::move(best_);
  }

 private:
  void Append(const std::vector<Bytes>& character, size_t times) {
    for (size_t i = 0; i < times; ++i) {
      bytes_.insert(bytes_.end(), character.begin(), character.end());
    }
  }

  std::vector<Bytes> bytes_;
  std::vector<ByteRun> best_;
  double best_frequency_ = 0;
};

class Search {
 public:
  explicit Search(std::string_view pattern) : reader_(pattern) { Advance(); }

  // Goes to the end of a group or of the pattern.
  std::vector<ByteRun> Alternatives(bool ignore_case) {
    std::vector<ByteRun> all;
    bool certain = true;
    while (true) {
      const std::vector<ByteRun> one = OneAlternative(ignore_case);
      certain = certain && !one.empty();
      all.insert(all.end(), one.begin(), one.end());
      if (!part_.has_value() || part_->kind == Kind::kClose) {
        return certain ? all : std::vector<ByteRun>();
      }
      Advance();  // over the bar
    }
  }

 private:
  void Advance() {
    PatternPart next{};
    part_ = reader_.Next(next) ? std::optional(next) : std::nullopt;
  }

  // Flags such as (?i) hold until the group ends, in its later alternatives too.
  static void SetFlags(std::string_view flags, bool& ignore_case) {
    const size_t at = flags.starts_with("(?P") || flags.starts_with("(?<") ? std::string_view::npos : flags.find('i');
    if (at != std::string_view::npos) {
      ignore_case = flags.find('-') > at;
    }
  }

  Repeat TakeRepeat() {
    if (!part_.has_value() || part_->kind != Kind::kRepeat) {
      return {};
    }
    const Repeat repeat = RepeatOf(part_->text);
    Advance();
    if (part_.has_value() && part_->text == "?" && part_->kind == Kind::kRepeat) {
      Advance();  // it makes the repeat lazy
    }
    return repeat;
  }

  std::vector<ByteRun> OneAlternative(bool& ignore_case) {
    Sequence sequence;
    while (part_.has_value() && part_->kind != Kind::kClose && part_->kind != Kind::kOr) {
      const PatternPart part = *part_;
      Advance();
      if (part.kind == Kind::kOpen) {
        bool inside = ignore_case;
        SetFlags(part.text, inside);
        std::vector<ByteRun> runs = Alternatives(inside);
        Advance();  // over the bracket
        sequence.Break();
        if (TakeRepeat().least > 0) {
          sequence.Consider(std::move(runs));
        }
      } else if (part.kind == Kind::kFlags) {
        SetFlags(part.text, ignore_case);
      } else if (part.text != "\\b" && part.kind != Kind::kBegin && part.kind != Kind::kEnd) {
        sequence.Add(BytesOf(part, ignore_case), TakeRepeat());
      }
    }
    return sequence.Take();
  }

  PatternReader reader_;
  std::optional<PatternPart> part_;
};

}  // namespace

std::vector<ByteRun> Needed(std::string_view pattern, bool ignore_case) {
  std::vector<ByteRun> runs = Search(pattern).Alternatives(ignore_case);
  return Frequency(runs) <= kUsualMax ? runs : std::vector<ByteRun>();
}

}  // namespace aurora::regex
