#include "dataplane/guardrails/engine/redactor.h"

#include <algorithm>
#include <memory>

#include "dataplane/guardrails/engine/hiding.h"
#include "dataplane/guardrails/pii/pii.h"

namespace aurora::guard {

// Replaces the finds in flow.text, which is decoded if the flow has an unescaper. False: there is none.
bool Redactor::Replace(Flow& flow, bool last, std::string& out) const {
  const std::string_view text = flow.text;
  Unescaper* const unescaper = flow.unescaper.get();
  size_t at = flow.context;
  bool changed = false;
  while (true) {
    const pii::Pii found =
        mode_ == Mode::kKnown ? flow.originals->Find(text, at, last) : pii::FindPii(text, at, entities_, last);
    const size_t end = found.match == pii::Match::kNo ? text.size() : found.begin;
    out += unescaper == nullptr ? text.substr(at, end - at) : unescaper->Take(end - at);
    at = end;
    if (found.match != pii::Match::kYes) {
      break;
    }
    const std::string_view value = text.substr(found.begin, found.end - found.begin);
    const std::string_view placeholder = mode_ != Mode::kPlain            ? flow.originals->Replace(found.entity, value)
                                         : guardrail_.replacement.empty() ? pii::PlaceholderOf(found.entity)
                                                                          : std::string_view(guardrail_.replacement);
    if (unescaper == nullptr) {
      out += placeholder;
    } else {
      out += FittedTo(unescaper->place(), text, found.begin, found.end, placeholder);
      unescaper->Take(value.size());
    }
    if (flow.findings != nullptr && mode_ != Mode::kKnown) {
      flow.findings->Add(guardrail_, pii::NameOf(found.entity), model::Effect::kRedacted);
    }
    changed = true;
    at = found.end;
  }
  const size_t kept = at - std::min(at, pii::kPiiContext);
  flow.text.erase(0, kept);
  flow.context = at - kept;
  return changed;
}

bool Redactor::Passes(WholeText& text) const {
  return mode_ != Mode::kKnown &&
         pii::FindPii(text.Decoded(text.traits().json), 0, entities_, true).match == pii::Match::kNo;
}

void Redactor::FindValues(std::string_view /*name*/, std::string_view text, std::vector<ValueSpan>& out) const {
  for (pii::Pii found; mode_ != Mode::kKnown;) {
    found = pii::FindPii(text, found.end, entities_, true);
    if (found.match != pii::Match::kYes) {
      return;
    }
    out.push_back({found.begin, found.end, &guardrail_, pii::NameOf(found.entity), pii::NameOf(found.entity)});
  }
}

size_t Redactor::Releases(std::string_view text, size_t from) const {
  const pii::Pii found = pii::FindPii(text, from, entities_, false);
  return found.match == pii::Match::kNo ? text.size() : found.match == pii::Match::kOpen ? found.begin : kUndecided;
}

Finding Redactor::Push(Flow& flow, std::string_view part, bool last, std::string& out) const {
  if (flow.unescaper == nullptr && (!last || flow.json || Unescaper::IsNeededFor(part))) {
    flow.unescaper = std::make_unique<Unescaper>(flow.json);
  }
  bool changed = false;
  if (flow.unescaper == nullptr) {
    flow.text += part;
    changed = Replace(flow, last, out);
  } else {
    do {
      const std::string_view slice = part.substr(0, Unescaper::kSliceBytes);
      part.remove_prefix(slice.size());
      flow.unescaper->Push(slice, last && part.empty(), flow.text);
      changed = Replace(flow, last && part.empty(), out) || changed;
    } while (!part.empty());
  }
  return changed ? Finding{Result::kChanged, &guardrail_} : Finding{};
}

}  // namespace aurora::guard
