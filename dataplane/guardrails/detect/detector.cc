#include "dataplane/guardrails/detect/detector.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "dataplane/guardrails/detect/allow_list.h"
#include "dataplane/guardrails/detect/credentials.h"
#include "dataplane/guardrails/detect/custom_pattern.h"
#include "dataplane/guardrails/detect/personal.h"
#include "dataplane/guardrails/detect/private_keys.h"
#include "dataplane/guardrails/detect/reader.h"
#include "dataplane/guardrails/detect/tokens.h"

namespace aurora::detect {
namespace {

struct Rules {
  bool secrets = false;
  std::optional<PersonalData> personal = {};
  Credentials credentials = {};
  AllowList allow;
  std::vector<std::unique_ptr<const CustomPattern>> patterns = {};
  std::vector<std::string> entities = {};  // Those of `personal` and `patterns`.
};

// The end of the placeholder, such as "[SECRET_3F9A1C2B7D4E]", that `at` is a part of. kNone: there is none.
size_t EndOfPlaceholder(Reader& reader, size_t at) {
  static constexpr CharSet kInside = kUppers.With("0123456789_-");
  constexpr size_t kInsideMax = 96;
  constexpr size_t kHashDigits = 12;
  const size_t begin = reader.At(at) == '[' ? at + 1 : at - kInside.Suffix(reader.Before(at, kInsideMax)).size();
  if (Last(reader.Before(begin, 1)) != '[') {
    return kNone;
  }
  const size_t end = reader.Skip(begin, kInside, kInsideMax);
  const std::string_view inside = reader.Slice(begin, end);
  return reader.At(end) == ']' && kHex.Suffix(inside).size() == kHashDigits && Last(inside, kHashDigits) == '_'
             ? end + 1
             : kNone;
}

// Merges the matches of all finders in one text. Each finder runs again only when the search has passed its match.
class Search {
 public:
  Search(const Rules& rules, std::string_view text, bool last, std::vector<Found>& out)
      : rules_(rules), text_(text), last_(last), out_(out) {}

  void AddPatterns(size_t at) {
    for (const auto& pattern : rules_.patterns) {
      CustomPattern::Cursor cursor;
      if (!last_ || pattern->MayMatch(text_.substr(at))) {
        pattern->Find(text_, at, last_, cursor);
      }
      if (cursor.found.match != pii::Match::kNo) {
        patterns_.emplace_back(pattern.get(), cursor);
      }
    }
  }

  void Run(size_t at) {
    for (bool fresh = true; at < text_.size(); fresh = false) {
      Found first = FirstBuiltIn(at, fresh);
      size_t value_begin = first.begin;
      for (auto& [pattern, cursor] : patterns_) {
        if (IsPassed(cursor.found, at)) {
          pattern->Find(text_, at, last_, cursor);
        }
        if (Precedes(cursor.found, first)) {
          first = cursor.found;
          value_begin = cursor.value_begin;
        }
      }
      if (first.match == pii::Match::kNo) {
        return;
      }
      at = Report(first, value_begin);
    }
  }

 private:
  static bool IsPassed(const Found& found, size_t at) { return found.match != pii::Match::kNo && found.begin < at; }

  const Found& FirstBuiltIn(size_t at, bool fresh) {
    if (fresh ? rules_.secrets : IsPassed(token_, at)) {
      token_ = FindToken(text_, at, last_);
    }
    if (fresh ? rules_.secrets : IsPassed(credential_, at)) {
      credential_ = rules_.credentials.Find(text_, at, last_);
    }
    if (fresh ? rules_.secrets : IsPassed(dsn_, at)) {
      dsn_ = FindDsnPassword(text_, at, last_);
    }
    if (rules_.personal && (fresh || IsPassed(personal_, at))) {
      personal_ = rules_.personal->Find(text_, at, last_);
    }
    const Found& secret = std::min(std::min(token_, credential_, Precedes), dsn_, Precedes);
    // A secret before "@host" is not the beginning of an e-mail address.
    return secret.match != pii::Match::kNo && secret.begin == personal_.begin ? secret
                                                                              : std::min(secret, personal_, Precedes);
  }

  // Returns the position at which the search continues.
  size_t Report(Found found, size_t value_begin) {
    Reader reader(text_, last_);
    const size_t placeholder_end = found.match == pii::Match::kYes ? EndOfPlaceholder(reader, value_begin) : kNone;
    if (found.match == pii::Match::kOpen || reader.starved()) {
      out_.push_back(OpenAt(found.begin));
      return text_.size();
    }
    if (found.rule == kKeyBlockRule) {
      std::vector<Found> lines;
      ReadKeyBody(reader, found.begin, &lines);
      for (const Found& line : lines) {
        SearchGap(std::exchange(found.begin, line.end), line.begin);
        Append(line);
      }
      return found.end;
    }
    SearchGap(std::exchange(found.begin, value_begin), value_begin);
    if (placeholder_end != kNone) {
      return placeholder_end;
    }
    Append(found);
    return found.end;
  }

  // The parts of a match that are not its value may contain other findings.
  void SearchGap(size_t begin, size_t end) {
    if (begin + 1 < end) {
      Search(rules_, text_.substr(0, end), true, out_).Run(begin);
    }
  }

  void Append(const Found& found) {
    if (!rules_.allow.Has(text_.substr(found.begin, found.end - found.begin))) {
      out_.push_back(found);
    }
  }

  const Rules& rules_;
  std::string_view text_;
  bool last_;
  std::vector<Found>& out_;
  Found token_;
  Found credential_;
  Found dsn_;
  Found personal_;
  std::vector<std::pair<const CustomPattern*, CustomPattern::Cursor>> patterns_;  // those that have a match
};

class RuleDetector final : public Detector {
 public:
  explicit RuleDetector(Rules rules) : rules_(std::move(rules)) {}

  void Find(std::string_view text, size_t at, bool last, std::vector<Found>& out) const override {
    Search search(rules_, text, last, out);
    search.AddPatterns(at);
    search.Run(at);
  }

  bool Covers(std::string_view entity, std::string_view value) const override {
    const bool searched = (entity == kSecret && rules_.secrets) || std::ranges::count(rules_.entities, entity) > 0;
    return searched && !rules_.allow.Has(value);
  }

 private:
  Rules rules_;
};

}  // namespace

std::unique_ptr<const Detector> Detector::Compile(const Settings& settings) {
  const bool all = settings.entities.empty();
  uint8_t personal = all ? pii::kAllEntities : 0;
  Rules rules{.secrets = all, .allow = AllowList(settings.allow)};
  for (const std::string_view name : settings.entities) {
    if (const auto* entity = std::ranges::find(pii::kEntities, name, pii::NameOf); entity != pii::kEntities.end()) {
      personal |= *entity;
    } else if (name == kSecret) {
      rules.secrets = true;
    } else if (name != "none") {
      return nullptr;
    }
  }
  if (personal != 0) {
    rules.personal.emplace(personal);
  }
  for (const pii::Entity entity : pii::kEntities) {
    if ((personal & entity) != 0) {
      rules.entities.emplace_back(pii::NameOf(entity));
    }
  }
  for (const Settings::Pattern& pattern : settings.patterns) {
    rules.entities.push_back(pattern.name);
    if (rules.patterns.emplace_back(CustomPattern::Compile(pattern)) == nullptr) {
      return nullptr;
    }
  }
  return std::make_unique<RuleDetector>(std::move(rules));
}

}  // namespace aurora::detect
