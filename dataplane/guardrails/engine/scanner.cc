#include "dataplane/guardrails/engine/scanner.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "dataplane/guardrails/engine/hiding.h"

namespace aurora::guard {
namespace {

// A longer text is searched in parts, which bounds the memory for its matches.
constexpr size_t kScannedBytesMax = size_t{256} * 1024;
// Once an open match is this long, it is searched again only when it has grown by a quarter. So the time stays linear.
constexpr size_t kShortMatchBytes = 256;

// The matches in a value that the detector reads behind its name, as in JSON.
std::vector<detect::Found> MatchesInMember(const detect::Detector& detector, std::string_view name,
                                           std::string_view value) {
  std::string member = "\"";
  const size_t offset = member.append(name).append("\": \"").size();
  member.append(value).push_back('"');
  std::replace(member.begin() + static_cast<ptrdiff_t>(offset), member.end() - 1, '"', '!');  // it would end the value
  std::vector<detect::Found> matches;
  detector.Find(member, 0, true, matches);
  std::erase_if(matches,
                [&](const detect::Found& found) { return found.begin < offset || found.end == member.size(); });
  for (detect::Found& found : matches) {
    found.begin -= offset;
    found.end -= offset;
  }
  return matches;
}

// Those that only the name causes. The others would be misread, because the value has lost its own quotes.
std::vector<detect::Found> MatchesByName(const detect::Detector& detector, std::string_view name,
                                         std::string_view value) {
  std::vector<detect::Found> matches = MatchesInMember(detector, name, value);
  if (matches.empty()) {
    return matches;
  }
  for (const detect::Found& anyway : MatchesInMember(detector, "x", value)) {
    std::erase_if(matches,
                  [&](const detect::Found& one) { return one.begin == anyway.begin && one.end == anyway.end; });
  }
  return matches;
}

// Of two matches that overlap, the first one grows to cover both.
void AddMatches(const std::vector<detect::Found>& more, std::vector<detect::Found>& matches) {
  matches.insert(matches.end(), more.begin(), more.end());
  std::ranges::stable_sort(matches, {}, &detect::Found::begin);
  for (const detect::Found& found : std::exchange(matches, {})) {
    if (matches.empty() || found.begin >= matches.back().end) {
      matches.push_back(found);
    } else {
      matches.back().end = std::max(matches.back().end, found.end);
    }
  }
}

}  // namespace

bool Scanner::FindsByName(std::string_view name, std::string_view value) const {
  return !MatchesByName(*guardrail_.detector, name, value).empty();
}

void Scanner::FindValues(std::string_view name, std::string_view text, std::vector<ValueSpan>& out) const {
  constexpr size_t kNamedBytesMax = 1024;
  std::vector<detect::Found> matches;
  guardrail_.detector->Find(text, 0, true, matches);
  if (!name.empty() && text.size() <= kNamedBytesMax) {
    AddMatches(MatchesByName(*guardrail_.detector, name, text), matches);
  }
  for (const detect::Found& found : matches) {
    out.push_back({found.begin, found.end, &guardrail_, found.rule, found.entity});
  }
}

bool Scanner::Passes(WholeText& text) const {
  std::vector<detect::Found> found;
  const std::string_view decoded = text.Decoded(text.traits().json);
  for (size_t at = 0;;) {
    const std::string_view front = decoded.substr(0, at + kScannedBytesMax);
    const bool last = front.size() == decoded.size();
    guardrail_.detector->Find(front, at, last, found);
    if (last || (!found.empty() && found.front().match == pii::Match::kYes)) {
      return found.empty();
    }
    at = found.empty() ? front.size() : found.front().begin;
    found.clear();
  }
}

void Scanner::Scan(Flow& flow, bool last, std::string& out, Finding& finding) const {
  std::vector<detect::Found> matches;
  guardrail_.detector->Find(flow.text, flow.context, last, matches);
  if (!flow.name.empty()) {
    AddMatches(MatchesByName(*guardrail_.detector, flow.name, flow.text), matches);
  }
  if (!matches.empty() && flow.findings != nullptr) {
    flow.findings->secrets().Add(guardrail_, flow.text, matches);
  }
  Hiding hiding(flow, out);
  size_t decided = flow.text.size();
  for (const detect::Found& found : matches) {
    if (found.match == pii::Match::kOpen) {
      decided = found.begin;
    } else if (guardrail_.action != Action::kRedact) {
      finding = {.result = Result::kBlocked, .by = &guardrail_, .rule = found.rule};
      return;
    } else {
      hiding.KeepUpTo(found.begin);
      hiding.HideUpTo(found.end, found.entity, restores_ ? &guardrail_ : nullptr);
      flow.findings->Add(guardrail_, found.rule, model::Effect::kRedacted);
      finding = {.result = Result::kChanged, .by = &guardrail_};
    }
  }
  hiding.KeepUpTo(decided);
  const size_t held = flow.text.size() - decided;
  flow.context = std::min(decided, detect::kContextBytes);
  flow.text.erase(0, decided - flow.context);
  flow.look_from = held > kShortMatchBytes ? flow.text.size() + held / 4 : 0;
}

Finding Scanner::Push(Flow& flow, std::string_view part, bool last, std::string& out) const {
  if (restores_ && flow.originals->for_tool()) {
    out += part;
    return {};
  }
  if (flow.unescaper == nullptr && (!last || flow.json || Unescaper::IsNeededFor(part))) {
    flow.unescaper = std::make_unique<Unescaper>(flow.json);
  }
  Finding finding;
  do {
    const std::string_view slice = part.substr(0, kScannedBytesMax);
    part.remove_prefix(slice.size());
    const bool ends = last && part.empty();
    if (flow.unescaper == nullptr) {
      flow.text += slice;
    } else {
      flow.unescaper->Push(slice, ends, flow.text);
    }
    if (ends || flow.text.size() >= flow.look_from) {
      Scan(flow, ends, out, finding);
    }
  } while (!part.empty() && finding.result != Result::kBlocked);
  return finding;
}

}  // namespace aurora::guard
