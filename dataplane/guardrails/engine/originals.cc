#include "dataplane/guardrails/engine/originals.h"

#include <algorithm>
#include <utility>

namespace aurora::guard {

std::string_view Originals::Replace(pii::Entity entity, std::string_view value) {
  if (const auto known = placeholders_.find(value); known != placeholders_.end()) {
    return known->second;
  }
  if (values_.size() >= kValuesMax) {
    return pii::PlaceholderOf(entity);
  }
  constexpr size_t kNodeBytes = 128;
  bytes_ += 2 * (kNodeBytes + value.size());
  std::string placeholder(pii::PlaceholderOf(entity));
  placeholder.insert(placeholder.size() - 1, "_" + std::to_string(++counts_[entity]));
  values_.emplace(placeholder, value);
  return placeholders_.emplace(value, std::move(placeholder)).first->second;
}

std::string_view Originals::Restore(std::string_view placeholder) {
  const auto found = values_.find(placeholder);
  if (found == values_.end() || restored_bytes_ >= kRestoredBytesMax) {
    return {};
  }
  restored_bytes_ += found->second.size();
  return found->second;
}

// A value may be a part of a longer one, so the longest is taken.
const Originals::Entry* Originals::ValueAtFront(std::string_view text) const {
  while (!text.empty()) {
    auto before = placeholders_.upper_bound(text);
    if (before == placeholders_.begin()) {
      break;
    }
    const std::string& value = (--before)->first;
    if (text.starts_with(value)) {
      return &*before;
    }
    text = {text.begin(), std::mismatch(text.begin(), text.end(), value.begin(), value.end()).first};
  }
  return nullptr;
}

std::string Originals::TakenOutOf(std::string text) const {
  if (placeholders_.empty()) {
    return text;
  }
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    const Entry* found = ValueAtFront(rest);
    out += found == nullptr ? rest.substr(0, 1) : std::string_view(found->second);
    rest.remove_prefix(found == nullptr ? 1 : found->first.size());
  }
  return out;
}

void Originals::AppendTo(std::string& out) const {
  for (const auto& [placeholder, value] : values_) {
    out.append(placeholder).append(value).push_back('\0');
  }
}

}  // namespace aurora::guard
