#include "dataplane/guardrails/content/items.h"

#include <string>
#include <string_view>

#include "dataplane/guardrails/content/texts.h"

namespace aurora::guard {
namespace {

std::string_view ItemIdOf(dialect::Json event) {
  const dialect::Json item = event["item"];
  return (event["item_id"] ? event["item_id"] : item["id"] ? item["id"] : item["call_id"]).text();
}

uint64_t ItemIndexKey(dialect::Json event) {
  return PlaceBelow(PlaceBelow(1, "output_index"), IndexText(event["output_index"]));
}

}  // namespace

bool Items::Add(dialect::Json event) {
  const std::string_view id = ItemIdOf(event);
  const uint64_t index = ItemIndexKey(event);
  if (by_id_.contains(PlaceBelow(index, id))) {
    return true;
  }
  if (count_ == kItemsMax) {
    return false;
  }
  // The first item of an index may have had text before this event.
  const uint64_t item = by_index_.contains(index) ? PlaceBelow(index, std::to_string(count_)) : index;
  ++count_;
  by_index_[index] = item;
  if (!id.empty()) {  // some servers give all items the same id
    by_id_[PlaceBelow(index, id)] = by_id_[PlaceBelow(1, id)] = item;
  }
  return true;
}

Items::Address Items::AddressOf(dialect::Json event) {
  const uint64_t index = ItemIndexKey(event);
  return {PlaceBelow(event["output_index"] ? index : 1, ItemIdOf(event)), index};
}

Label Items::LabelOf(dialect::Json event, const Address& address, uint64_t kind) const {
  const uint64_t id = PlaceBelow(1, ItemIdOf(event));
  return {Find(address), kind, event["output_index"].Int().has_value() ? address.index : 0,
          by_id_.contains(id) ? id : 0};
}

bool Label::MayBeConfusedWith(const Label& other) const {
  const auto differ = [](uint64_t a, uint64_t b) { return a != 0 && b != 0 && a != b; };
  return item != other.item && kind == other.kind && !differ(index, other.index) && !differ(id, other.id);
}

uint64_t Items::Find(const Address& address) const {
  const auto named = by_id_.find(address.id);
  return named == by_id_.end() ? Latest(address.index) : named->second;
}

bool Items::Advance(uint64_t index) {
  if (count_ == kItemsMax) {
    return false;
  }
  by_index_[index] = PlaceBelow(index, std::to_string(count_++));
  return true;
}

uint64_t Items::Latest(uint64_t index) const {
  const auto latest = by_index_.find(index);
  return latest == by_index_.end() ? index : latest->second;
}

}  // namespace aurora::guard
