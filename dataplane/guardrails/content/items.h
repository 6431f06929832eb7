// Items: says which output item an event of Responses or Realtime belongs to. Servers differ: llama.cpp sends no
// `output_index`, some give every item the index 0, and GitHub Copilot changes `item_id` with each event.
// In Google's streams, an item is the text between two parts of another kind.
// Thread: one at a time. Bounds: kItemsMax items.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "dataplane/base/json/json.h"

namespace aurora::guard {

class Items {
 public:
  static constexpr size_t kItemsMax = 16384;

  // Takes "response.output_item.added". False: there are too many items.
  bool Add(dialect::Json event);
  // The item with the event's id, or else the latest one with its index. Never 0.
  uint64_t Find(dialect::Json event) const;
  // Takes an event with a piece of a text.
  void NoteDelta(dialect::Json event);
  // Before Add: the item whose texts must end, because their pieces lack its id and the event takes its index.
  std::optional<uint64_t> DisplacedBy(dialect::Json event) const;

  // Begins another item at an index, which is a hash. False: there are too many items.
  bool Advance(uint64_t index);
  uint64_t Latest(uint64_t index) const;

 private:
  std::optional<uint64_t> FindById(dialect::Json event) const;

  size_t count_ = 0;
  std::map<uint64_t, uint64_t> by_id_;  // the keys are hashes
  std::map<uint64_t, uint64_t> by_index_;
  std::set<uint64_t> unnamed_;  // items with a piece that only its index identifies
};

}  // namespace aurora::guard
