// Items: says which output item an event of Responses or Realtime belongs to. Servers differ: llama.cpp sends no
// `output_index`, some give every item the index 0, and GitHub Copilot changes `item_id` with each event.
// In Google's streams, an item is the text between two parts of another kind.
// Thread: one at a time. Bounds: kItemsMax items.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "dataplane/base/json/json.h"

namespace aurora::guard {

// What a delta itself says about its text, as hashes. 0: it does not say that.
struct Label {
  // Whether the two deltas are of different items only because of the events between them, which a client may ignore.
  bool MayBeConfusedWith(const Label& other) const;

  uint64_t item = 0;  // as Items::Find has it
  uint64_t kind = 0;  // its type, and the indexes within the item
  uint64_t index = 0;
  uint64_t id = 0;  // of an item that was announced
};

class Items {
 public:
  static constexpr size_t kItemsMax = 16384;

  // The members by which an event names its item, as hashes.
  struct Address {
    uint64_t id = 0;  // with the index, if the event has one
    uint64_t index = 0;
  };
  static Address AddressOf(dialect::Json event);

  // Takes "response.output_item.added". False: there are too many items.
  bool Add(dialect::Json event);
  // The item with that id, or else the latest one with that index. Never 0.
  uint64_t Find(const Address& address) const;
  Label LabelOf(dialect::Json event, const Address& address, uint64_t kind) const;

  // Begins another item at an index, which is a hash. False: there are too many items.
  bool Advance(uint64_t index);
  uint64_t Latest(uint64_t index) const;

 private:
  size_t count_ = 0;
  std::map<uint64_t, uint64_t> by_id_;  // the keys are hashes
  std::map<uint64_t, uint64_t> by_index_;
};

}  // namespace aurora::guard
