#include "dataplane/guardrails/engine/event_queue.h"

#include <algorithm>

#include "dataplane/base/json/json_writer.h"

namespace aurora::guard {

size_t EventQueue::TakeOver(uint64_t text) {
  if (gaps_.empty() || gaps_.back().text != text || gaps_.back().at != bytes_.size()) {
    return 0;
  }
  const size_t missing = gaps_.back().missing;
  gaps_.pop_back();
  return missing;
}

void EventQueue::Insert(size_t gap, std::string_view plain) {
  std::string inserted;
  gaps_[gap].rest != nullptr ? gaps_[gap].rest->Append(plain, inserted) : dialect::AppendEscaped(inserted, plain);
  const size_t at = gaps_[gap].at;
  bytes_.insert(at, inserted);
  for (size_t i = 0; i < gaps_.size(); ++i) {
    for (size_t* const position : {&gaps_[i].at, &gaps_[i].event_at}) {
      *position += *position > at || (*position == at && i >= gap) ? inserted.size() : 0;
    }
  }
}

void EventQueue::Fill(uint64_t text, bool changed, std::string& checked, Next next) {
  auto left = std::ranges::count(gaps_, text, &Gap::text);
  if (left == 0) [[likely]] {
    return;
  }
  bool replaced = false;
  for (size_t i = 0; i < gaps_.size() && (changed || !checked.empty()); ++i) {
    Gap& gap = gaps_[i];
    if (gap.text != text) {
      continue;
    }
    replaced = replaced || (changed && std::min(checked.find('['), checked.size()) < gap.missing);
    gap.missing = replaced ? 0 : gap.missing;
    const bool takes_all = replaced ? next != Next::kMore : --left == 0 && next == Next::kNothing;
    size_t size = takes_all ? checked.size() : std::min(gap.missing, checked.size());
    while (size < checked.size() && (checked[size] & 0xC0) == 0x80) {  // after a gap has closed at a bound
      ++size;
    }
    if (size > 0) {
      Insert(i, std::string_view(checked).substr(0, size));
      checked.erase(0, size);
      gap.missing -= std::min(gap.missing, size);
    }
  }
  std::erase_if(gaps_, [=](const Gap& gap) { return gap.text == text && (gap.missing == 0 || next != Next::kMore); });
}

void EventQueue::Release(std::string& out) {
  while (gaps_.size() > kGapsMax || (!gaps_.empty() && bytes_.size() - gaps_.front().at > kBytesMax)) {
    gaps_.erase(gaps_.begin());
  }
  const size_t size = gaps_.empty() ? bytes_.size() : gaps_.front().event_at;
  out.append(bytes_, 0, size);
  bytes_.erase(0, size);
  if (bytes_.capacity() > 4 * std::max(kBytesMax, bytes_.size())) [[unlikely]] {
    bytes_.shrink_to_fit();
  }
  for (Gap& gap : gaps_) {
    gap.at -= size;
    gap.event_at -= size;
  }
}

}  // namespace aurora::guard
