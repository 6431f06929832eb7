#include "dataplane/translate/response_store/store.h"

#include <algorithm>
#include <vector>

namespace aurora::responses {
namespace {

// What an entry costs beside its texts: its nodes in the list and in the map.
constexpr size_t kEntryBytes = 320;
// Between the parts of an encoded turn. JSON text does not contain it.
constexpr std::string_view kSeparator("\0", 1);

void AppendItems(std::string_view more, std::string& items) {
  if (!more.empty()) {
    items += items.empty() ? "" : ",";
    items += more;
  }
}

}  // namespace

std::optional<Turn> ParseTurn(std::string_view owner, std::string_view id, std::string_view pages) {
  const size_t first = pages.find(kSeparator);
  const size_t last = pages.rfind(kSeparator);
  if (first == last) {
    return std::nullopt;
  }
  return Turn{owner, id, pages.substr(0, first), pages.substr(first + 1, last - first - 1), pages.substr(last + 1)};
}

size_t MemoryStore::SizeOf(const Entry& entry) {
  return kEntryBytes + entry.owner.size() + entry.id.size() + entry.previous.size() + entry.input.size() +
         entry.output.size();
}

MemoryStore::Entry* MemoryStore::Find(std::string_view owner, std::string_view id, Instant now) {
  const auto found = by_id_.find(id);
  return found == by_id_.end() || found->second->owner != owner || found->second->until <= now ? nullptr
                                                                                               : &*found->second;
}

void MemoryStore::Forget() {
  bytes_ -= SizeOf(entries_.back());
  by_id_.erase(entries_.back().id);
  entries_.pop_back();
}

void MemoryStore::Erase(const std::function<bool(std::string_view owner)>& is_erased) {
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    if (!is_erased(entry->owner)) {
      ++entry;
      continue;
    }
    bytes_ -= SizeOf(*entry);
    by_id_.erase(entry->id);
    entry = entries_.erase(entry);
  }
}

void MemoryStore::Keep(const Turn& turn, Instant now) {
  while (!entries_.empty() && entries_.back().until <= now) {
    Forget();
  }
  if (by_id_.contains(turn.id) || kEntryBytes + turn.input.size() + turn.output.size() > bytes_max_) {
    return;
  }
  entries_.push_front({.owner = std::string(turn.owner),
                       .id = std::string(turn.id),
                       .previous = std::string(turn.previous),
                       .input = std::string(turn.input),
                       .output = std::string(turn.output),
                       .until = now + kKept});
  by_id_.emplace(entries_.front().id, entries_.begin());
  bytes_ += SizeOf(entries_.front());
  // The turns before it are needed as long as this one.
  std::string_view previous = entries_.front().previous;
  for (size_t i = 0; i < kTurnsMax && !previous.empty(); ++i) {
    const auto found = by_id_.find(previous);
    if (found == by_id_.end()) {
      break;
    }
    entries_.splice(entries_.begin(), entries_, found->second);
    found->second->until = now + kKept;
    previous = found->second->previous;
  }
  while (bytes_ > bytes_max_) {
    Forget();
  }
}

bool MemoryStore::Recall(std::string_view owner, std::string_view id, Instant now, std::string& items) {
  std::vector<const Entry*> turns;
  while (!id.empty()) {
    const Entry* entry = Find(owner, id, now);
    if (entry == nullptr || turns.size() == kTurnsMax) {
      return false;
    }
    turns.push_back(entry);
    id = entry->previous;
  }
  for (auto turn = turns.rbegin(); turn != turns.rend(); ++turn) {
    AppendItems((*turn)->input, items);
    AppendItems((*turn)->output, items);
  }
  return !turns.empty();
}

bool MemoryStore::Output(std::string_view owner, std::string_view id, Instant now, std::string& items) {
  const Entry* entry = Find(owner, id, now);
  if (entry == nullptr) {
    return false;
  }
  AppendItems(entry->output, items);
  return true;
}

std::optional<std::string> MemoryStore::Previous(std::string_view owner, std::string_view id, Instant now) {
  const Entry* entry = Find(owner, id, now);
  return entry == nullptr ? std::nullopt : std::optional(entry->previous);
}

std::optional<std::string> MemoryStore::Page(std::string_view owner, std::string_view id, Instant now, size_t offset) {
  const Entry* entry = Find(owner, id, now);
  if (entry == nullptr) {
    return std::nullopt;
  }
  std::string page;
  for (const std::string_view part :
       std::initializer_list<std::string_view>{entry->previous, kSeparator, entry->input, kSeparator, entry->output}) {
    const size_t skipped = std::min(offset, part.size());
    offset -= skipped;
    page += part.substr(skipped, kPageBytes - page.size());
  }
  return page;
}

}  // namespace aurora::responses
