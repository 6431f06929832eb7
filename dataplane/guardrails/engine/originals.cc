#include "dataplane/guardrails/engine/originals.h"

#include <algorithm>
#include <utility>

namespace aurora::guard {
namespace {

// A shorter value is the front of a number that overlaps another one, and says nothing by itself.
constexpr size_t kValueBytesMin = 6;
constexpr size_t kFrontBytes = 3;
constexpr size_t kFronts = 4096;

size_t HashOfFront(std::string_view text) {
  size_t hash = 0;
  for (const char c : text.substr(0, kFrontBytes)) {
    hash = 31 * hash + static_cast<unsigned char>(c);
  }
  return hash % kFronts;
}

}  // namespace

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
  fronts_.resize(kFronts);
  fronts_[HashOfFront(value)] = true;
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

pii::Pii Originals::Find(std::string_view text, size_t at, bool last) const {
  for (; at < text.size() && !placeholders_.empty(); ++at) {
    const std::string_view rest = text.substr(at);
    if (!last && rest.size() < pii::kPiiBytesMax) {
      return {pii::Match::kOpen, at};
    }
    if (const Entry* const found = fronts_[HashOfFront(rest)] ? ValueAtFront(rest) : nullptr;
        found != nullptr && found->first.size() >= kValueBytesMin) {
      return {pii::Match::kYes, at, at + found->first.size()};
    }
  }
  return {};
}

std::string Originals::TakenOutOf(std::string text) const {
  std::string out;
  size_t at = 0;
  for (pii::Pii found; (found = Find(text, at, true)).match == pii::Match::kYes; at = found.end) {
    out.append(text, at, found.begin - at).append(ValueAtFront(std::string_view(text).substr(found.begin))->second);
  }
  return at == 0 ? std::move(text) : std::move(out.append(text, at));
}

void Originals::AppendTo(std::string& out) const {
  for (const auto& [placeholder, value] : values_) {
    out.append(placeholder).append(value).push_back('\0');
  }
}

}  // namespace aurora::guard
