#include "dataplane/guardrails/regex/prefilter.h"

#include <algorithm>

#include "dataplane/base/scan/scan.h"

namespace aurora::regex {
namespace {

constexpr std::string_view kKelvinSign = "\xE2\x84\xAA";
constexpr std::string_view kLongS = "\xC5\xBF";

bool Folds(const Clause& clause) {
  const auto folds = [](const scan::ByteSet& set) { return (set['k'] && set['K']) || (set['s'] && set['S']); };
  return std::ranges::any_of(clause, [&folds](const scan::Run& run) { return std::ranges::any_of(run, folds); });
}

scan::RunSet::Mask AddClause(const Clause& clause, scan::RunSet& runs) {
  scan::RunSet::Mask mask = 0;
  for (const scan::Run& run : clause) {
    mask |= runs.Add(run);
  }
  return mask;
}

}  // namespace

std::unique_ptr<const Prefilter> Prefilter::Build(const std::vector<Source>& patterns) {
  auto out = std::make_unique<Prefilter>();
  for (const Source& source : patterns) {
    const std::vector<Clause> clauses = Needed(source.pattern, source.ignore_case);
    if (clauses.empty()) {
      return nullptr;
    }
    out->Add(source, clauses);
    if (out->passes_.size() > kPassesMax) {
      return nullptr;
    }
  }
  return out;
}

void Prefilter::Add(const Source& source, const std::vector<Clause>& clauses) {
  const auto roomy = std::find_if(passes_.begin(), passes_.end(), [&clauses](const Pass& pass) {
    const auto is_new = [&pass](const scan::Run& run) { return !pass.runs.Has(run); };
    return pass.runs.size() + static_cast<size_t>(std::ranges::count_if(clauses.front(), is_new)) <=
           scan::RunSet::kRunsMax;
  });
  const bool may_ignore_case = source.ignore_case || scan::Contains(source.pattern, "(?");
  folds_ = folds_ || (may_ignore_case && std::ranges::any_of(clauses, Folds));
  Pass& pass = roomy == passes_.end() ? passes_.emplace_back() : *roomy;
  Pattern& pattern = pass.patterns.emplace_back();
  pattern.alphabet = AlphabetOf(source.pattern);
  pattern.first = AddClause(clauses.front(), pass.runs);
  for (size_t i = 1; i < clauses.size(); ++i) {
    AddClause(clauses[i], pattern.others.emplace_back());
  }
}

// A long text has most common words somewhere. But no match spans a byte outside the pattern's alphabet, so all clauses
// must hold in one piece between two such bytes. Requires: the text satisfies the first clause.
bool Prefilter::HasAllClauses(const Pass& pass, const Pattern& pattern, std::string_view text) {
  constexpr size_t kPieceBytesMin = 256;
  const auto has_others = [&pattern](std::string_view part) {
    return std::ranges::all_of(pattern.others, [part](const scan::RunSet& clause) { return clause.FindIn(part) != 0; });
  };
  if (!has_others(text)) {
    return false;
  }
  if (pattern.others.empty() || pattern.alphabet.all()) {
    return true;
  }
  while (!text.empty()) {
    size_t size = std::min(kPieceBytesMin, text.size());
    while (size < text.size() && pattern.alphabet[static_cast<uint8_t>(text[size])]) {
      ++size;
    }
    if (has_others(text.substr(0, size)) && (pass.runs.FindIn(text.substr(0, size)) & pattern.first) != 0) {
      return true;
    }
    text.remove_prefix(size);
  }
  return false;
}

bool Prefilter::MayMatch(std::string_view text) const {
  size_t looks = 0;
  for (const Pass& pass : passes_) {
    const scan::RunSet::Mask found = pass.runs.FindIn(text);
    if (found == 0) {
      continue;
    }
    for (const Pattern& pattern : pass.patterns) {
      if ((found & pattern.first) != 0 && (++looks > kPassesMax || HasAllClauses(pass, pattern, text))) {
        return true;
      }
    }
  }
  const auto has = [text](std::string_view letter) {  // one byte is found faster
    return text.find(letter.back()) != std::string_view::npos && scan::Contains(text, letter);
  };
  return folds_ && (has(kKelvinSign) || has(kLongS));
}

}  // namespace aurora::regex
