#include "dataplane/proxy/exchange/request/body_edits.h"

#include <algorithm>
#include <cstring>

#include "dataplane/base/scan/scan.h"

namespace aurora::exchange {
namespace {

ptrdiff_t GrowthBy(const steps::Edit& edit) {
  return std::ssize(edit.text) - (edit.at.end - edit.at.begin);
}

}  // namespace

uint32_t PositionAfter(std::span<const steps::Edit> edits, uint32_t position) {
  ptrdiff_t shift = 0;
  for (const steps::Edit& edit : edits) {
    shift += edit.at.begin < position ? GrowthBy(edit) : 0;
  }
  return static_cast<uint32_t>(position + shift);
}

// The parts that move to the front go first, from the front on. Then the others follow, from the back on. So no part
// overwrites one that has not moved yet.
void EditInPlace(std::span<const steps::Edit> edits, char* bytes, size_t size) {
  const auto move_part_after = [&](size_t index, ptrdiff_t shift) {
    const size_t begin = edits[index].at.end;
    const size_t end = index + 1 < edits.size() ? edits[index + 1].at.begin : size;
    std::memmove(bytes + begin + shift, bytes + begin, end - begin);
  };
  ptrdiff_t shift = 0;
  for (size_t i = 0; i < edits.size(); ++i) {
    shift += GrowthBy(edits[i]);
    if (shift < 0) {
      move_part_after(i, shift);
    }
  }
  for (size_t i = edits.size(); i-- > 0;) {
    if (shift > 0) {
      move_part_after(i, shift);
    }
    shift -= GrowthBy(edits[i]);
  }
  for (const steps::Edit& edit : edits) {
    std::ranges::copy(edit.text, bytes + edit.at.begin + shift);
    shift += GrowthBy(edit);
  }
}

// Whatever is new in a name or near a quote is also near an edit.
void AddToAbridged(std::span<const steps::Edit> edits, std::string_view edited, std::string& abridged) {
  constexpr size_t kAroundBytes = 2 * (scan::Skipped::kMarginBytes + 1);
  if (abridged.empty()) {
    return;
  }
  ptrdiff_t shift = 0;
  for (const steps::Edit& edit : edits) {
    const auto begin = static_cast<size_t>(edit.at.begin + shift);
    const size_t before = std::min(begin, kAroundBytes);
    const std::string_view around = edited.substr(begin - before, before + edit.text.size() + kAroundBytes);
    if (abridged.size() + around.size() > edited.size() / 2) {  // the body itself is searched nearly as fast
      std::string().swap(abridged);
      return;
    }
    abridged += around;
    shift += GrowthBy(edit);
  }
}

}  // namespace aurora::exchange
