#include "dataplane/guardrails/engine/patterns.h"

#include <algorithm>
#include <array>
#include <utility>

#include "dataplane/guardrails/engine/injection.h"
#include "dataplane/guardrails/regex/rewrite.h"

namespace aurora::guard {
namespace {

// A kept text of this size is searched again only once it has grown by a quarter. So the time stays linear.
constexpr size_t kAlwaysSearched = 1024;

// The search for an unfinished match may begin at each instruction of its program, so both the number and the size of
// its states grow with the program. Once they overflow RE2's cache, it is a hundred times slower. Up to this size they
// fit.
constexpr int kShardInstructions = 4096;

// What may stand before a match: each kind of character that \b and ^ tell apart.
constexpr std::array<std::string_view, 4> kContexts = {"", " ", "a", "\n"};

RE2::Options PatternOptions() {
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(Patterns::kProgramBytes);
  return options;
}

re2::StringPiece ForRe2(std::string_view text) {
  return {text.data(), text.size()};
}

void AddAlternative(const std::string& pattern, std::string& all) {
  all += (all.empty() ? "" : "|") + pattern;
}

Finding BlockBy(const Guardrail& guardrail, size_t pattern) {
  return {.result = Result::kBlocked,
          .by = &guardrail,
          .rule = pattern < guardrail.rules.size() ? guardrail.rules[pattern] : std::string_view()};
}

// Null: a pattern may match a text that has nothing to look for.
std::unique_ptr<const regex::Prefilter> PrefilterOf(const std::vector<const Guardrail*>& guardrails) {
  std::vector<regex::Prefilter::Source> all;
  for (const Guardrail* guardrail : guardrails) {
    for (const std::string& pattern : guardrail->patterns) {
      all.push_back({WithoutNegationCheck(pattern), guardrail->ignore_case});
    }
  }
  return regex::Prefilter::Build(all);
}

// Whether the first byte of every match is ASCII.
bool BeginsWithAscii(const std::string& pattern) {
  return std::ranges::all_of(kContexts, [&pattern](std::string_view before) {
    // The other alternative gives the range a bound if the pattern cannot match here.
    const RE2 after(std::string(before) + "(?:" + pattern + "|!)", PatternOptions());
    std::string least;
    std::string most;
    return after.ok() && after.PossibleMatchRange(&least, &most, static_cast<int>(before.size()) + 1) &&
           most.size() > before.size() && static_cast<uint8_t>(most[before.size()]) < 0x80;
  });
}

Finding Graver(const Finding& first, const Finding& second) {
  return second.result == Result::kPassed ? first : second;
}

bool Matches(const RE2& pattern, const Window& window, re2::StringPiece* match = nullptr) {
  return pattern.Match(ForRe2(window.text), window.context, window.text.size(), RE2::UNANCHORED, match,
                       match != nullptr);
}

}  // namespace

Patterns::Patterns(std::vector<const Guardrail*> guardrails, const RE2::Options& options)
    : guardrails_(std::move(guardrails)), whole_(options, RE2::UNANCHORED) {}

std::unique_ptr<Patterns> Patterns::Compile(std::vector<const Guardrail*> guardrails, bool streams) {
  const RE2::Options options = PatternOptions();
  std::unique_ptr<Patterns> out(new Patterns(std::move(guardrails), options));
  for (const Guardrail* guardrail : out->guardrails_) {
    for (size_t i = 0; i < guardrail->patterns.size(); ++i) {
      out->sources_.push_back(regex::Grouped(guardrail->patterns[i], guardrail->ignore_case));
      if (out->whole_.Add(ForRe2(out->sources_.back()), nullptr) < 0) {
        return nullptr;
      }
      out->findings_.push_back(BlockBy(*guardrail, i));
    }
  }
  if (!out->whole_.Compile()) {
    return nullptr;
  }
  out->prefilter_ = PrefilterOf(out->guardrails_);
  if (streams) {
    out->shards_ = ShardsOf(out->guardrails_);
  }
  if (out->shards_.size() == 1) {  // asking more of them would delay every change of the policy
    out->beginnings_ = regex::Beginnings::Find([&out](std::string_view bytes) { return out->MayBeginWith(bytes); },
                                               BeginsWithAscii(out->shards_.front().at_end->pattern()));
  }
  return out;
}

// Empty: a pattern is too large.
std::vector<Patterns::Shard> Patterns::ShardsOf(const std::vector<const Guardrail*>& guardrails) {
  struct Alternatives {
    std::string whole;
    std::string unfinished;
    int instructions = 0;
  };
  const RE2::Options options = PatternOptions();
  std::vector<Alternatives> groups;
  for (const Guardrail* guardrail : guardrails) {
    for (const std::string& pattern : guardrail->patterns) {
      const std::string unfinished = regex::Unfinished(pattern, guardrail->ignore_case);
      const int instructions = RE2(unfinished, options).ProgramSize();
      if (groups.empty() || groups.back().instructions + instructions > kShardInstructions) {
        groups.emplace_back();
      }
      AddAlternative(regex::Grouped(pattern, guardrail->ignore_case), groups.back().whole);
      AddAlternative(unfinished, groups.back().unfinished);
      groups.back().instructions += instructions;
    }
  }
  std::vector<Shard> shards;
  for (const Alternatives& group : groups) {
    Shard& shard = shards.emplace_back();
    shard.at_end = std::make_unique<RE2>(group.whole, options);
    shard.before_end = std::make_unique<RE2>("(?:" + group.whole + ")\\C", options);
    shard.unfinished = std::make_unique<RE2>("(?:" + group.unfinished + ")\\z", options);
    if (!shard.at_end->ok() || !shard.before_end->ok() || !shard.unfinished->ok()) {
      return {};
    }
  }
  return shards;
}

// Requires: there is one shard.
bool Patterns::MayBeginWith(std::string_view bytes) const {
  for (const std::string_view before : kContexts) {
    const std::string text = std::string(before).append(bytes);
    const auto begins = [&](const RE2& pattern) {
      return pattern.Match(text, before.size(), text.size(), RE2::ANCHOR_START, nullptr, 0);
    };
    if (begins(*shards_.front().unfinished) || begins(*shards_.front().before_end)) {
      return true;
    }
  }
  return false;
}

bool Patterns::HasMatch(const Window& window, bool last) const {
  return std::any_of(shards_.begin(), shards_.end(),
                     [&](const Shard& shard) { return Matches(last ? *shard.at_end : *shard.before_end, window); });
}

// The size of the text if no match has begun.
size_t Patterns::FirstUnfinished(const Window& window) const {
  size_t first = window.text.size();
  for (const Shard& shard : shards_) {
    if (re2::StringPiece open; first > window.context && Matches(*shard.unfinished, window, &open)) {
      first = std::min(first, static_cast<size_t>(open.data() - window.text.data()));
    }
  }
  return first;
}

// The strictest guardrail decides what becomes of a text that cannot be checked.
Finding Patterns::Failure() const {
  const auto strict = std::find_if(guardrails_.begin(), guardrails_.end(),
                                   [](const Guardrail* guardrail) { return guardrail->block_on_error; });
  return {Result::kFailed, strict == guardrails_.end() ? guardrails_.front() : *strict};
}

Finding Patterns::CheckWhole(std::string_view text) const {
  if (prefilter_ != nullptr && !prefilter_->MayMatch(text)) {
    return {};
  }
  RE2::Set::ErrorInfo error{RE2::Set::kNoError};
  if (!whole_.Match(ForRe2(text), nullptr, &error)) {
    return error.kind == RE2::Set::kNoError ? Finding{} : Failure();
  }
  std::vector<int> matched;
  whole_.Match(ForRe2(text), &matched);
  const auto first = std::min_element(matched.begin(), matched.end());
  return findings_[first == matched.end() ? 0 : static_cast<size_t>(*first)];
}

// A set does not say where it has matched, so each pattern with a match is compiled again. The phrases of a prompt
// injection are not values.
void Patterns::FindValues(std::string_view /*name*/, std::string_view text, std::vector<ValueSpan>& out) const {
  constexpr size_t kMatchesMax = 256;  // Each search may read the whole rest, so the last match takes all of it.
  std::vector<int> matched;
  if (guardrails_.front()->spares_system || (prefilter_ != nullptr && !prefilter_->MayMatch(text)) ||
      !whole_.Match(ForRe2(text), &matched)) {
    return;
  }

  for (const int index : matched) {
    const Finding& finding = findings_[static_cast<size_t>(index)];
    const RE2 pattern(sources_[static_cast<size_t>(index)], PatternOptions());
    re2::StringPiece match;
    for (size_t at = 0, count = 1;
         at < text.size() && pattern.Match(ForRe2(text), at, text.size(), RE2::UNANCHORED, &match, 1); ++count) {
      const auto begin = static_cast<size_t>(match.data() - text.data());
      const size_t end = count == kMatchesMax ? text.size() : begin + match.size();
      if (end > begin) {
        out.push_back({begin, end, finding.by, finding.rule, kUnnamedEntity});
      }
      at = std::max(end, begin + 1);
    }
  }
}

// The first pattern with a match. Each is compiled anew, which only a blocked stream has to wait for.
Finding Patterns::Culprit(const Window& window, bool last) const {
  for (const Guardrail* guardrail : guardrails_) {
    for (size_t i = 0; i < guardrail->patterns.size(); ++i) {
      const std::string pattern = regex::Grouped(guardrail->patterns[i], guardrail->ignore_case);
      if (Matches(RE2(pattern + (last ? "" : "\\C"), PatternOptions()), window)) {
        return BlockBy(*guardrail, i);
      }
    }
  }
  return findings_.front();
}

Finding Patterns::Search(Window& window, std::string_view part, bool last, std::string& out) const {
  window.text += part;
  if (last) {
    const Finding finding = shards_.empty()          ? CheckWhole(window.text)
                            : HasMatch(window, true) ? Culprit(window, true)
                                                     : Finding{};
    if (finding.result != Result::kBlocked) {
      out.append(window.text, window.context);
      window.text.clear();
      window.context = 0;
    }
    return finding;
  }
  const auto too_long = [&window] { return window.text.size() - window.context > kHeldMax; };
  Finding finding;
  if (!shards_.empty() && (window.text.size() >= window.look_from || too_long())) {
    finding = Release(window, out);
  } else if (too_long()) {
    finding = CheckWhole(window.text);
  }
  if (finding.result == Result::kBlocked || !too_long()) {
    return finding;
  }
  out.append(window.text, window.context);
  window.text.erase(0, window.text.size() - 1);
  window.context = 1;
  window.look_from = 0;
  return Failure();
}

// Lets through what precedes the first unfinished match.
Finding Patterns::Release(Window& window, std::string& out) const {
  const size_t end = window.text.size();
  const std::string_view unsent = std::string_view(window.text).substr(window.context);
  size_t begin = beginnings_ == nullptr ? 0 : window.context + beginnings_->FirstIn(unsent);
  // A last byte that may begin a match is kept back without a search, because the next part nearly always rules it out.
  if (beginnings_ == nullptr || begin + 1 < end) {
    if (HasMatch(window, false)) {
      return Culprit(window, false);
    }
    begin = FirstUnfinished(window);
  }
  out.append(window.text, window.context, begin - window.context);
  const size_t kept = begin > 0 ? begin - 1 : 0;
  window.text.erase(0, kept);
  window.context = begin - kept;
  const size_t held = end - begin;
  window.look_from = held > kAlwaysSearched ? window.text.size() + held / 4 : 0;
  return {};
}

// As in Search, a last byte that may begin a match stays.
size_t Patterns::Releases(std::string_view text, size_t from) const {
  if (beginnings_ == nullptr) {
    return kUndecided;
  }
  const size_t begin = from + beginnings_->FirstIn(text.substr(from));
  return begin + 1 < text.size() ? kUndecided : begin;
}

Finding Patterns::CheckBothForms(WholeText& text) const {
  const Finding raw = CheckWhole(text.raw());
  return raw.result == Result::kBlocked || !text.HasEscapes() ? raw : Graver(raw, CheckWhole(text.Decoded(false)));
}

// What the search of the raw text lets through is decoded and searched again, from the first backslash on.
Finding Patterns::SearchBothForms(Flow& flow, std::string_view part, bool last, std::string& out) const {
  if (flow.decoded == nullptr && part.find('\\') != std::string_view::npos) {
    flow.decoded = std::make_unique<Window>(Window{.text = flow.text.substr(0, flow.context), .context = flow.context});
  }
  const size_t begin = out.size();
  const Finding raw = Search(flow, part, last, out);
  const std::string_view passed = std::string_view(out).substr(begin);
  if (flow.decoded == nullptr || raw.result == Result::kBlocked) {
    flow.unescaper->Skip(passed);
    return raw;
  }
  std::string decoded;
  flow.unescaper->Push(passed, last, decoded);
  out.resize(begin);
  std::string decoded_passed;
  const Finding finding = Search(*flow.decoded, decoded, last, decoded_passed);
  out += flow.unescaper->Take(decoded_passed.size());
  return Graver(raw, finding);
}

Finding Patterns::Push(Flow& flow, std::string_view part, bool last, std::string& out) const {
  if (flow.unescaper == nullptr && last) {
    WholeText whole(part, {});
    const Finding finding = CheckBothForms(whole);
    if (finding.result != Result::kBlocked) {
      out += part;
    }
    return finding;
  }
  if (flow.unescaper == nullptr) {
    flow.unescaper = std::make_unique<Unescaper>();
  }
  return SearchBothForms(flow, part, last, out);
}

}  // namespace aurora::guard
