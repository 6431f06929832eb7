#include "dataplane/guardrails/engine/originals.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "dataplane/guardrails/engine/hiding.h"
#include "dataplane/guardrails/engine/value_search.h"
#include "shared/crypto/sha256.h"

namespace aurora::guard {
namespace {

constexpr size_t kHashBytes = 6;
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

std::string PlainPlaceholder(std::string_view entity) {
  std::string placeholder = "[";
  for (const char c : entity.substr(0, Originals::kPlaceholderMax - 2 * kHashBytes - sizeof "[_]")) {
    placeholder += pii::IsAlnum(c) ? absl::ascii_toupper(static_cast<uint8_t>(c)) : '_';
  }
  return placeholder + ']';
}

std::string Original::Unescaped(int levels) const {
  std::string text = spelling;
  for (; levels > 0; --levels) {
    text = JsonUnescaped(text);
  }
  return text;
}

std::string Originals::HashedPlaceholder(std::string_view key, std::string_view entity, std::string_view value) const {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string message;
  for (const std::string_view part : {scope_.key_id, scope_.user_path, value}) {
    message.append(part).push_back('\0');
  }
  const crypto::Digest hash = crypto::HmacSha256(key, message);
  std::string placeholder = PlainPlaceholder(entity);
  placeholder.back() = '_';
  for (size_t i = 0; i < kHashBytes; ++i) {
    placeholder.append({kDigits[hash[i] / kDigits.size()], kDigits[hash[i] % kDigits.size()]});
  }
  return placeholder + ']';
}

std::string_view Originals::AddSpelling(std::string_view spelling, std::string_view placeholder) {
  constexpr size_t kNodeBytes = 128;
  bytes_ += 2 * (kNodeBytes + spelling.size());
  fronts_.resize(kFronts);
  fronts_[HashOfFront(spelling)] = true;
  return placeholders_.emplace(spelling, placeholder).first->second;
}

// One large table must not use up the room of the password that follows it.
bool Originals::TakeRoom(const Original& original) {
  constexpr size_t kPerMessage = 256;
  constexpr size_t kLabelsMax = 256;  // A remote detector may name any number of entities.
  const std::string plain = PlainPlaceholder(original.entity);
  const std::string_view label = std::string_view(plain).substr(1, plain.size() - 2);
  const auto index = static_cast<size_t>(std::ranges::find(labels_, label) - labels_.begin());
  if (index == kLabelsMax) {
    return false;
  }
  if (index == labels_.size()) {
    labels_.emplace_back(label);
    quotas_.emplace_back();
  }

  Quota& quota = quotas_[index];
  if (std::exchange(quota.message, original.message) != original.message) {
    quota.in_message = 0;
  }
  const bool among_first = ++quota.in_message <= kPerMessage;
  const bool within_quota = ++quota.values <= kValuesMax && values_.size() < 2 * kValuesMax;
  const size_t most = (original.entity == kSecret ? 4 : 3) * kValuesMax;
  return within_quota || (among_first && values_.size() < most);
}

std::string Originals::Replace(Original original) {
  const auto known = placeholders_.find(original.spelling);
  const auto earlier = known == placeholders_.end() ? values_.end() : values_.find(known->second);
  const bool repeated = earlier != values_.end() && earlier->second.spelling == original.spelling &&
                        earlier->second.entity == original.entity;
  std::string placeholder =
      repeated ? earlier->first : HashedPlaceholder(scope_.cluster_key, original.entity, original.spelling);
  if (const auto same = values_.find(placeholder); same != values_.end()) {
    same->second.message = std::min(same->second.message, original.message);
    return same->second.spelling == original.spelling ? placeholder : PlainPlaceholder(original.entity);
  }
  if (!TakeRoom(original)) {
    return placeholder;
  }
  AddSpelling(original.spelling, placeholder);
  if (const std::string escaped = JsonEscaped(original.spelling); escaped != original.spelling) {
    needs_escapes_ = true;
    for (const std::string& other : {original.Unescaped(original.escapes), escaped, JsonEscaped(escaped)}) {
      AddSpelling(other, placeholder);
    }
  }
  values_.emplace(placeholder, std::move(original));
  return placeholder;
}

std::string_view Originals::Replace(pii::Entity entity, std::string_view value) {
  if (const auto known = placeholders_.find(value); known != placeholders_.end()) {
    return known->second;
  }
  if (counts_[entity] >= kValuesMax) {
    return pii::PlaceholderOf(entity);
  }
  std::string placeholder(pii::PlaceholderOf(entity));
  placeholder.insert(placeholder.size() - 1, "_" + std::to_string(++counts_[entity]));
  if (!numbers_) {
    placeholder = HashedPlaceholder(scope_.cluster_key, pii::NameOf(entity), value);
  }
  values_.emplace(placeholder, Original{std::string(value)});
  return AddSpelling(value, placeholder);
}

const Original* Originals::Restore(std::string_view placeholder) {
  const auto found = values_.find(placeholder);
  if (found == values_.end() || restored_bytes_ >= kRestoredBytesMax) {
    return nullptr;
  }

  Original& original = found->second;
  restored_bytes_ += original.spelling.size();
  if (!std::exchange(original.restored, true) && original.by != nullptr && original.by->Remembers()) {
    newly_restored_.push_back(original);
  }
  return &original;
}

pii::Pii Originals::Find(std::string_view text, size_t at, bool last) const {
  for (; at < text.size() && !placeholders_.empty(); ++at) {
    const std::string_view rest = text.substr(at);
    if (!last && rest.size() < pii::kPiiBytesMax) {
      return {pii::Match::kOpen, at};
    }
    if (const auto* const found = fronts_[HashOfFront(rest)] ? LongestKeyAtFront(placeholders_, rest) : nullptr;
        found != nullptr && found->first.size() >= kValueBytesMin) {
      return {pii::Match::kYes, at, at + found->first.size()};
    }
  }
  return {};
}

std::string Originals::TakenOutOf(std::string_view text) const {
  std::string out;
  while (!text.empty() && !values_.empty()) {
    if (fronts_[HashOfFront(text)]) {
      const auto* const found = LongestKeyAtFront(placeholders_, text);
      // A short value of pii_redact is the front of a number that overlaps another one.
      if (found != nullptr && (found->first.size() >= kValueBytesMin || values_.at(found->second).by != nullptr)) {
        out += found->second;
        text.remove_prefix(found->first.size());
        continue;
      }
      const auto cut = placeholders_.lower_bound(text);
      if (text.size() >= kValueBytesMin && cut != placeholders_.end() && cut->first.starts_with(text)) {
        return out + cut->second;
      }
    }
    out += text.front();
    text.remove_prefix(1);
  }
  return out.append(text);
}

void Originals::AppendTo(std::string& out) const {
  for (const auto& [placeholder, value] : values_) {
    out.append(placeholder).append(value.spelling).push_back('\0');
  }
}

}  // namespace aurora::guard
