#include "dataplane/guardrails/content/items.h"

#include <string>
#include <string_view>

#include "dataplane/guardrails/content/texts.h"

namespace aurora::guard {
namespace {

// 0: the event names no item.
uint64_t ItemIdKey(dialect::Json event) {
  const std::string_view id = event["item_id"] ? event["item_id"].text() : event["item"]["id"].text();
  return id.empty() ? 0 : PlaceBelow(1, id);
}

uint64_t ItemIndexKey(dialect::Json event) {
  return PlaceBelow(PlaceBelow(1, "output_index"), IndexText(event["output_index"]));
}

}  // namespace

bool Items::Add(dialect::Json event) {
  const uint64_t id = ItemIdKey(event);
  if (by_id_.contains(id)) {
    return true;
  }
  if (count_ == kItemsMax) {
    return false;
  }
  // The first item of an index may have had text before this event.
  const uint64_t index = ItemIndexKey(event);
  const uint64_t item = by_index_.contains(index) ? PlaceBelow(index, std::to_string(count_)) : index;
  ++count_;
  by_index_[index] = item;
  if (id != 0) {
    by_id_[id] = item;
  }
  return true;
}

uint64_t Items::Find(dialect::Json event) const {
  if (const auto named = by_id_.find(ItemIdKey(event)); named != by_id_.end()) {
    return named->second;
  }
  const uint64_t index = ItemIndexKey(event);
  const auto latest = by_index_.find(index);
  return latest == by_index_.end() ? index : latest->second;
}

}  // namespace aurora::guard
