// Patterns: a Stage that blocks a text that matches a pattern. It holds the patterns of all regex_block guardrails that
// run one after the other, so a text is read once for all of them. A text with JSON escapes is searched as it is and
// decoded, because "C:\temp" in quotes may mean either.
// Thread: immutable; RE2 locks its cache of states for itself. Bounds: kProgramBytes for each compiled form. The time
// is linear in the text, and at most linear in the number of patterns.
#pragma once

#include <memory>
#include <vector>

#include <re2/re2.h>
#include <re2/set.h>

#include "dataplane/guardrails/engine/stage.h"
#include "dataplane/guardrails/regex/beginnings.h"
#include "dataplane/guardrails/regex/prefilter.h"

namespace aurora::guard {

class Patterns final : public Stage {
 public:
  static constexpr int64_t kProgramBytes = 8 << 20;

  // `streams`: texts may arrive in parts. Null: the patterns are too large together. The guardrails must outlive this.
  static std::unique_ptr<Patterns> Compile(std::vector<const Guardrail*> guardrails, bool streams);
  bool Spares(const Traits& traits) const override {
    return (traits.system || traits.embedded) && guardrails_.front()->spares_system;
  }
  bool Passes(WholeText& text) const override { return CheckBothForms(text).result == Result::kPassed; }
  size_t Releases(std::string_view text, size_t from) const override;
  void FindValues(std::string_view name, std::string_view text, std::vector<ValueSpan>& out) const override;
  Finding Push(Flow& flow, std::string_view part, bool last, std::string& out) const override;

 private:
  // Some of the patterns, for texts in parts.
  struct Shard {
    std::unique_ptr<RE2> at_end;      // a match anywhere, when the text has ended
    std::unique_ptr<RE2> before_end;  // a match that is followed by another character, so that nothing can undo it
    std::unique_ptr<RE2> unfinished;  // the earliest place from which more text may complete a match
  };

  Patterns(std::vector<const Guardrail*> guardrails, const RE2::Options& options);
  static std::vector<Shard> ShardsOf(const std::vector<const Guardrail*>& guardrails);
  bool MayBeginWith(std::string_view bytes) const;
  bool HasMatch(const Window& window, bool last) const;
  size_t FirstUnfinished(const Window& window) const;
  Finding CheckWhole(std::string_view text) const;
  Finding CheckBothForms(WholeText& text) const;
  Finding Release(Window& window, std::string& out) const;
  Finding Search(Window& window, std::string_view part, bool last, std::string& out) const;
  Finding SearchBothForms(Flow& flow, std::string_view part, bool last, std::string& out) const;
  Finding Failure() const;
  Finding Culprit(const Window& window, bool last) const;

  std::vector<const Guardrail*> guardrails_;
  std::unique_ptr<const regex::Prefilter> prefilter_;  // null: each text is searched
  RE2::Set whole_;
  std::vector<Finding> findings_;                        // of each pattern in `whole_`
  std::vector<std::string> sources_;                     // the same patterns as text
  std::vector<Shard> shards_;                            // empty: a text in parts is kept until it ends
  std::unique_ptr<const regex::Beginnings> beginnings_;  // null: each part is searched
};

}  // namespace aurora::guard
