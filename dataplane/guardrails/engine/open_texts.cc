#include "dataplane/guardrails/engine/open_texts.h"

#include <algorithm>
#include <utility>

#include "shared/base/check.h"

namespace aurora::guard {
namespace {

// Appends an event with what the filter has kept back. False: blocked.
bool AppendRest(OpenText& text, EventQueue& queue, std::string& out, Report& report) {
  std::string rest;
  if (!text.Push("", true, rest, report)) {
    return false;
  }
  AURORA_DCHECK(rest.empty() || text.rest.has_value());  // a text without one ends in the event that opens it
  if (text.ever_changed) {
    text.seam.KeepOriginal(text.arrived);
  }
  text.seam.Cut(text.yielded ? std::exchange(text.resumed, {}) : rest);
  queue.Fill(text.id, text.changed, rest, EventQueue::Next::kNothing);
  if (!rest.empty() && text.rest.has_value()) {
    text.rest->Append(rest, out);
  }
  return true;
}

// If so, the event has the last part of that text.
bool EndsInEvent(const OpenText& text, const EventTexts& event) {
  return std::ranges::any_of(
      event.parts, [&text](const EventTexts::Part& part) { return part.last && part.text.stream == text.id; });
}

}  // namespace

bool OpenText::Push(std::string_view part, bool last, std::string& out, Report& report) {
  const size_t begin = out.size();
  const bool redacted_before = std::exchange(report.redacted, false);
  const bool passed = filter->Push(part, last, out, report);
  changed = report.redacted;
  report.redacted = report.redacted || redacted_before;
  if (changed) {
    ever_changed = true;
    report.originals.shifts().AssignToStreamed(id);
  }
  if (!last && !traits.json) {
    if (arrived.size() > 2 * Seam::kSideBytes) {
      arrived.erase(0, arrived.size() - Seam::kSideBytes);
    }
    arrived += part.substr(part.size() - std::min(part.size(), Seam::kSideBytes));
  }
  if (yielded) {
    resumed.append(out, out.size() - std::min(out.size() - begin, Seam::kSideBytes));
    resumed.erase(0, resumed.size() - std::min(resumed.size(), Seam::kSideBytes));
  }
  return passed;
}

OpenText* OpenTexts::Find(uint64_t id) const {
  const auto found = std::ranges::find_if(open_, [id](const auto& text) { return text->id == id; });
  return found == open_.end() ? nullptr : found->get();
}

OpenText* OpenTexts::FindOrOpen(CurrentEvent& event, const EventTexts::Part& part) {
  if (OpenText* const found = Find(part.text.stream)) {
    if (found->yielded && !part.text.content.empty() && checks_.rereading != nullptr) {
      checks_.rereading->resumed.insert(found->id);
    }
    return found;
  }
  if (open_.size() == kOpenMax || (!part.last && ++event.opened > kOpenMax)) {
    return nullptr;
  }
  auto text =
      std::make_unique<OpenText>(OpenText{part.text.stream, part.group, part.item, event.read.label, part.text.traits,
                                          StreamFilter(checks_, part.text.traits), std::nullopt});
  if (!part.last && !EndsInEvent(*text, event.read)) {
    text->rest = RestEvent::For(event, part.text);
    if (!text->rest.has_value()) {
      return nullptr;
    }
  }
  return open_.emplace_back(std::move(text)).get();
}

void OpenTexts::NoteFinished(const OpenText& text) {
  if (text.bytes > 0 && strict_ && !IsFinished(text.id)) {
    finished_.insert(text.id);
  }
}

void OpenTexts::Close(const OpenText& text, bool final) {
  if (final) {
    NoteFinished(text);
  }
  std::erase_if(open_, [closed = &text](const auto& one) { return one.get() == closed; });
}

bool OpenTexts::YieldTo(const OpenText& next, const EventTexts& event, std::string& out, Report& report) {
  for (const auto& text : open_) {
    const auto continues = [&text](const EventTexts::Part& part) {
      return part.text.stream == text->id && !part.text.content.empty();
    };
    const bool resumes = checks_.rereading != nullptr && checks_.rereading->resumed.contains(text->id);
    const bool in_turn = event.in_turn && text->group == next.group;
    // A gap would make all of the next text wait. No event ends the plan that precedes Cohere's calls.
    const bool due =
        queue_.HasGap(text->id) ? in_turn || next.traits.json : in_turn && !text->yielded && next.bytes == 0;
    // The arguments of parallel calls may alternate.
    if (!due || text->bytes == 0 || text->traits.json || resumes || event.parts.size() > kOpenMax ||
        std::ranges::any_of(event.parts, continues)) {
      continue;
    }
    if (!AppendRest(*text, queue_, out, report)) {
      return false;
    }
    text->yielded = true;
    text->filter.emplace(checks_, text->traits);
  }
  return true;
}

bool OpenTexts::FinishDisplaced(const Items& items, std::string& out, Report& report) {
  const auto is_displaced = [&items](const auto& text) {
    return text->rest.has_value() && text->rest->IsDisplaced(items);
  };
  for (const auto& text : open_) {
    if (!is_displaced(text)) {
      continue;
    }
    if (!AppendRest(*text, queue_, out, report)) {
      return false;
    }
    NoteFinished(*text);
    if (text->IsUnfinished() && displaced_.size() < kOpenMax) {
      displaced_.push_back(text->label);
    }
  }
  std::erase_if(open_, is_displaced);
  return true;
}

bool OpenTexts::IsAmbiguous(const Label& label) const {
  const auto confusable = [&label](const Label& other) { return label.MayBeConfusedWith(other); };
  return strict_ && label.item != 0 &&
         (displaced_.size() == kOpenMax || std::ranges::any_of(displaced_, confusable) ||
          std::ranges::any_of(open_,
                              [&](const auto& text) { return text->IsUnfinished() && confusable(text->label); }));
}

bool OpenTexts::Finish(uint64_t group, bool final, std::string& out, Report& report) {
  for (const auto& text : open_) {
    if (!text->EndsWith(group)) {
      continue;
    }
    if (!AppendRest(*text, queue_, out, report)) {
      return false;
    }
    if (final || group == kEverything) {  // a block's index may be used again for a new block
      NoteFinished(*text);
    }
  }
  std::erase_if(open_, [group](const auto& text) { return text->EndsWith(group); });
  return true;
}

}  // namespace aurora::guard
