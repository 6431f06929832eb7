#include "dataplane/guardrails/engine/shifts.h"

#include <algorithm>
#include <string>
#include <utility>

#include "dataplane/guardrails/engine/conversation.h"
#include "dataplane/http/roles/citations.h"

namespace aurora::guard {
namespace {

// A citation that begins or ends inside a placeholder covers the whole value.
int64_t MovedOffset(int64_t old, const roles::CitedOffset& offset, const auto& shifts) {
  int64_t growth = 0;
  for (const auto& shift : shifts) {
    const int64_t end = shift.end.In(offset.in_bytes);
    const int64_t begin = end - shift.placeholder;
    const int64_t value = shift.value.In(offset.in_bytes);
    if (old <= begin) {
      break;
    }
    if (old < end) {
      return begin + growth + (offset.is_start ? 0 : value);
    }
    growth += value - shift.placeholder;
  }
  return old + growth;
}

// The number may have been redacted, or lie in a member that is removed. Edits must not overlap.
bool IsReplaced(std::string_view number, const std::vector<Edits::Edit>& sorted) {
  const auto next =
      std::ranges::upper_bound(sorted, number.data(), {}, [](const Edits::Edit& edit) { return edit.old.data(); });
  return next != sorted.begin() && LiesIn(number, std::prev(next)->old);
}

}  // namespace

void TextLength::Add(std::string_view text) {
  bytes += std::ssize(text);
  code_points += std::ranges::count_if(text, [](char c) { return (static_cast<uint8_t>(c) & 0xC0) != 0x80; });
}

void Shifts::Add(TextLength end, size_t placeholder_bytes, std::string_view value) {
  if (count_ < kShiftsMax) {
    ++count_;
    unassigned_.emplace_back(Shift{end, static_cast<int64_t>(placeholder_bytes), {}}).value.Add(value);
  }
}

void Shifts::AssignToWhole(std::string_view content) {
  if (!unassigned_.empty()) {
    whole_[content.data()] = std::exchange(unassigned_, {});
  }
}

void Shifts::AssignToStreamed(uint64_t text) {
  for (const Shift& shift : std::exchange(unassigned_, {})) {
    streamed_[text].push_back(shift);
  }
}

void Shifts::BeginText(dialect::Json event, const Text& text) {
  const bool prose = !text.traits.json && !text.traits.thinking && !text.traits.reasoning;
  if (prose && prose_.size() < kShiftsMax) {
    prose_[roles::ChoiceOf(event, text.content)] = text.stream;
  }
}

bool Shifts::Move(dialect::Json response, Edits& edits) {
  const std::vector<roles::CitedOffset> offsets = roles::FindCitedOffsets(response);
  const std::vector<Edits::Edit> earlier = offsets.empty() ? std::vector<Edits::Edit>() : edits.Sorted();
  for (const roles::CitedOffset& offset : offsets) {
    // The last events of Responses repeat whole texts, of which only one is the latest.
    const bool repeated = offset.text && response["type"].text().starts_with("response.");
    const List* shifts = nullptr;
    if (const auto whole = whole_.find(offset.text.text().data()); whole != whole_.end()) {
      shifts = &whole->second;
    } else if (const auto prose = prose_.find(offset.choice); prose != prose_.end() && !repeated) {
      shifts = &streamed_[prose->second];
    }

    const int64_t old = offset.number.Int().value_or(0);
    if (shifts != nullptr && old <= INT32_MAX && !IsReplaced(offset.number.raw(), earlier)) {
      edits.Replace(offset.number.raw(), std::to_string(MovedOffset(old, offset, *shifts)));
    }
  }
  whole_.clear();
  return !offsets.empty();
}

}  // namespace aurora::guard
