#include "dataplane/guardrails/regex/needed.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <numeric>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "dataplane/guardrails/regex/parts.h"

namespace aurora::regex {
namespace {

using Kind = PatternPart::Kind;

using Bytes = scan::ByteSet;

constexpr size_t kRunBytesMin = 3;
constexpr size_t kRunBytesMax = 8;
constexpr size_t kClausesMax = 4;
constexpr double kUsualMax = 0.002;  // a clause that costs more than this saves nothing

// How often a byte stands in a text, roughly. Only the order matters.
double Frequency(size_t byte) {
  constexpr std::string_view kOften = " etaoinshrdlu";
  const char c = static_cast<char>(byte);
  return kOften.find(c) != std::string_view::npos ? 0.07 : (byte >= 'a' && byte <= 'z') ? 0.015 : 0.003;
}

double Frequency(const Bytes& bytes) {
  double all = 0;
  for (size_t byte = 0; byte < bytes.size(); ++byte) {
    all += bytes[byte] ? Frequency(byte) : 0;
  }
  return std::min(all, 1.0);
}

// `places`: the frequencies of the places of a run. A text that has only its front costs a comparison.
double CostOfRun(std::span<const double> places) {
  constexpr double kOfComparison = 0.01;
  constexpr double kOfPlaceInSet = 1e-6;  // and words are more frequent than their letters suggest
  const auto product = [](std::span<const double> factors) {
    return std::accumulate(factors.begin(), factors.end(), 1.0, std::multiplies<>());
  };
  const size_t front = std::min(places.size(), scan::RunSet::kFrontBytes);
  return product(places) + kOfComparison * product(places.first(front)) + kOfPlaceInSet;
}

struct Need {
  Clause clause;
  double cost = 0;  // per byte of ordinary text, in searches with RE2
};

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

void AddOtherCase(Bytes& bytes) {
  for (size_t c = 'a'; c <= 'z'; ++c) {
    const size_t upper = c - 'a' + 'A';
    bytes[c] = bytes[upper] = bytes[c] || bytes[upper];
  }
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
  if (ignore_case) {
    AddOtherCase(bytes);
  }
  return known ? std::vector<Bytes>{bytes} : std::vector<Bytes>{};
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
  return {std::min(number, kRunBytesMax), number > kRunBytesMax || text.find(',') != std::string_view::npos};
}

// What a sequence of parts needs: the best run of each stretch of known characters, and what its groups need.
class Sequence {
 public:
  // `before`: the known characters directly in front of it.
  explicit Sequence(std::vector<Bytes> before = {}) : bytes_(std::move(before)) {}

  // What a group that follows has in front of it: too little for a run of its own, which this sequence has already.
  std::vector<Bytes> Front() const {
    return {bytes_.end() - static_cast<ptrdiff_t>(std::min(bytes_.size(), kRunBytesMin - 1)), bytes_.end()};
  }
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
  void Consider(Need need) {
    if (need.cost > kUsualMax || need.clause.size() > scan::RunSet::kRunsMax) {
      return;
    }
    const auto worse = std::ranges::upper_bound(best_, need.cost, {}, &Need::cost);
    best_.insert(worse, std::move(need));
    best_.resize(std::min(best_.size(), kClausesMax));
  }
  // What follows does not adjoin what was before.
  void Break() {
    std::vector<double> places;
    places.reserve(bytes_.size());
    for (const Bytes& bytes : bytes_) {
      places.push_back(Frequency(bytes));
    }
    std::optional<Need> best;
    for (size_t i = 0; i + kRunBytesMin <= bytes_.size(); ++i) {
      const std::span<const Bytes> run = std::span(bytes_).subspan(i, std::min(kRunBytesMax, bytes_.size() - i));
      const double cost = CostOfRun(std::span(places).subspan(i, run.size()));
      if (!best.has_value() || cost < best->cost) {
        best = Need{{scan::Run(run.begin(), run.end())}, cost};
      }
    }
    if (best.has_value()) {
      Consider(*std::move(best));
    }
    bytes_.clear();
  }
  // The cheapest is first.
  std::vector<Need> Take() {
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
  std::vector<Need> best_;
};

class Search {
 public:
  explicit Search(std::string_view pattern) : reader_(pattern) { Advance(); }

  // Goes to the end of a group or of the pattern. `before`: as for a Sequence.
  std::vector<Need> Alternatives(bool ignore_case, const std::vector<Bytes>& before = {}) {
    std::vector<Need> all = OneAlternative(ignore_case, before);
    while (part_.has_value() && part_->kind == Kind::kOr) {
      Advance();
      const std::vector<Need> next = OneAlternative(ignore_case, before);
      all.resize(all.empty() || next.empty() ? 0 : 1);
      for (Need& either : all) {
        either.clause.insert(either.clause.end(), next.front().clause.begin(), next.front().clause.end());
        either.cost += next.front().cost;
      }
    }
    return all;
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

  std::vector<Need> OneAlternative(bool& ignore_case, const std::vector<Bytes>& before) {
    Sequence sequence(before);
    while (part_.has_value() && part_->kind != Kind::kClose && part_->kind != Kind::kOr) {
      const PatternPart part = *part_;
      Advance();
      if (part.kind == Kind::kOpen) {
        bool inside = ignore_case;
        SetFlags(part.text, inside);
        std::vector<Need> needs = Alternatives(inside, sequence.Front());
        Advance();  // over the bracket
        sequence.Break();
        if (TakeRepeat().least == 0) {
          needs.clear();
        }
        for (Need& need : needs) {
          sequence.Consider(std::move(need));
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

// In "secrets(?i)?", RE2 repeats the "s".
bool RepeatsAcrossFlags(std::string_view pattern) {
  PatternReader reader(pattern);
  bool after_flags = false;
  for (PatternPart part{}; reader.Next(part);) {
    if (std::exchange(after_flags, part.kind == Kind::kFlags) && part.kind == Kind::kRepeat) {
      return true;
    }
  }
  return false;
}

}  // namespace

std::vector<Clause> Needed(std::string_view pattern, bool ignore_case) {
  if (RepeatsAcrossFlags(pattern)) {
    return {};
  }
  Sequence whole;
  for (Need& need : Search(pattern).Alternatives(ignore_case)) {
    whole.Consider(std::move(need));
  }
  std::vector<Clause> clauses;
  for (Need& need : whole.Take()) {
    clauses.push_back(std::move(need.clause));
  }
  return clauses;
}

scan::ByteSet AlphabetOf(std::string_view pattern) {
  Bytes alphabet = ~Bytes() << 0x80;  // the Kelvin sign may stand for a k
  PatternReader reader(pattern);
  for (PatternPart part{}; reader.Next(part);) {
    if (part.kind == Kind::kCharacter || part.kind == Kind::kClass ||
        (part.kind == Kind::kEscape && part.text != "\\b")) {
      const std::vector<Bytes> places = BytesOf(part, true);
      alphabet |= places.size() == 1 ? places.front() : ~Bytes();
    }
  }
  return alphabet;
}

}  // namespace aurora::regex
