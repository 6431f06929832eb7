#include "dataplane/guardrails/engine/originals.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace aurora::guard {

std::string_view Originals::Replace(pii::Entity entity, std::string_view value) {
  if (const auto known = placeholders_.find(value); known != placeholders_.end()) {
    return known->second;
  }
  std::string placeholder(pii::PlaceholderOf(entity));
  placeholder.insert(placeholder.size() - 1, "_" + std::to_string(++counts_[entity]));
  values_.emplace(placeholder, value);
  return placeholders_.emplace(value, std::move(placeholder)).first->second;
}

std::string_view Originals::ValueOf(std::string_view placeholder) const {
  const auto found = values_.find(placeholder);
  return found == values_.end() ? std::string_view() : std::string_view(found->second);
}

std::string Originals::TakenOutOf(std::string text) const {
  std::vector<std::pair<std::string_view, std::string_view>> values(placeholders_.begin(), placeholders_.end());
  // A value may be a part of a longer one.
  std::sort(values.begin(), values.end(), [](const auto& a, const auto& b) { return a.first.size() > b.first.size(); });
  for (const auto& [value, placeholder] : values) {
    for (size_t at = text.find(value); at != std::string::npos; at = text.find(value, at + placeholder.size())) {
      text.replace(at, value.size(), placeholder);
    }
  }
  return text;
}

void Originals::AppendTo(std::string& out) const {
  for (const auto& [placeholder, value] : values_) {
    out.append(placeholder).append(value).push_back('\0');
  }
}

}  // namespace aurora::guard
