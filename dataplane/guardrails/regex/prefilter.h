// Prefilter: tells quickly that none of some patterns matches a text, because the text lacks what each of them needs.
// The first clauses of all patterns are searched together. Most texts satisfy none, and are read no further.
// Thread: immutable. Bounds: kPassesMax for the first clauses, and Needed limits the others.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <vector>

#include "dataplane/base/scan/run_set.h"
#include "dataplane/guardrails/regex/needed.h"

namespace aurora::regex {

class Prefilter {
 public:
  // More passes over a text would take as long as RE2.
  static constexpr size_t kPassesMax = 8;

  struct Source {
    std::string_view pattern;  // that RE2 accepts
    bool ignore_case = false;
  };

  // Null: one of the patterns needs nothing, or there are too many.
  static std::unique_ptr<const Prefilter> Build(const std::vector<Source>& patterns);
  // False: no pattern matches.
  bool MayMatch(std::string_view text) const;

 private:
  struct Pattern {
    scan::RunSet::Mask first = 0;  // the runs of its first clause
    std::vector<scan::RunSet> others;
    scan::ByteSet alphabet;
  };
  struct Pass {
    scan::RunSet runs;
    std::vector<Pattern> patterns;
  };
  void Add(const Source& source, const std::vector<Clause>& clauses);
  static bool HasAllClauses(const Pass& pass, const Pattern& pattern, std::string_view text);

  std::vector<Pass> passes_;
  bool folds_ = false;  // a letter outside ASCII may stand for one of a run
};

}  // namespace aurora::regex
