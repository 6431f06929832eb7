#include "dataplane/guardrails/engine/clean_messages.h"

#include <algorithm>
#include <array>
#include <functional>
#include <span>
#include <utility>

#include "dataplane/base/scan/scan.h"
#include "shared/base/short_text.h"

namespace aurora::guard {
namespace {

// The members of a request that an agent resends.
constexpr std::array<std::string_view, 5> kLists = {"messages", "tools", "input", "contents", "system"};

// A message with fewer bytes per value than this is not remembered. That bounds the values that are skipped.
constexpr size_t kBytesPerValueMin = 8;

// The same message may be read differently in another list. 0: its messages are not remembered.
uint32_t FormOf(std::string_view list) {
  const auto is_list = [list](std::string_view name) { return EqualShort(name, list); };
  const auto index = static_cast<uint32_t>(std::ranges::find_if(kLists, is_list) - kLists.begin());
  return index == kLists.size() ? 0 : CleanTexts::Scope::kFirstMessageForm + index;
}

}  // namespace

CleanTexts::Fingerprint CleanMessages::FingerprintOf(const Message& message) const {
  return checks_.clean->FingerprintOf({checks_.number, message.form, tenant_}, message.bytes);
}

// Only complete objects are remembered, and none is the front of another. So if the bytes up to a guessed end are
// known, they are the message, and its end need not be searched.
CleanMessages::Message CleanMessages::LookUp(uint32_t form, std::string_view rest) {
  Message message{.bytes = {}, .form = form, .clean = false};
  const auto look_up = [&](size_t size) {
    message.bytes = rest.substr(0, size);
    message.fingerprint = FingerprintOf(message);
    message.clean = checks_.clean->Contains(message.fingerprint);
  };
  const size_t guess = previous_tag_ == 0 ? 0 : checks_.clean->SizeAfter(previous_tag_);
  if (guess >= kMessageBytesMin && guess + misguessed_bytes_ <= rest.size() && rest[guess - 1] == '}') {
    look_up(guess);
  }
  if (message.clean) {
    return message;
  }
  scan::Skipped skipped;
  const size_t size = scan::SkipJsonValue(rest, 0, skipped);
  if (size == message.bytes.size()) {
    return message;
  }
  misguessed_bytes_ += std::exchange(message.bytes, {}).size();
  if (size != scan::kNone && size >= kMessageBytesMin) {
    look_up(size);
    checks_.clean->SetSizeAfter(previous_tag_, size);
  }
  return message;
}

size_t CleanMessages::SizeIfKnown(std::string_view list, std::string_view rest) {
  // With this many more unknown than known messages the conversation is new, and lookups only add cost.
  constexpr size_t kUnknownMax = 32;
  const uint32_t form = FormOf(list);
  if (work_.StopsAt(std::exchange(rest_bytes_, rest.size()) - rest.size()) || form == 0 ||
      unknown_ > known_ + kUnknownMax) {
    return 0;
  }
  const Message message = LookUp(form, rest);
  if (message.bytes.empty()) {
    return 0;
  }
  previous_tag_ = message.fingerprint.tag;
  if (!message.clean) {
    ++unknown_;
    return 0;
  }
  ++known_;
  skipped_bytes_ += message.bytes.size();
  return message.bytes.size();
}

bool CleanMessages::Parse(std::string_view body) {
  dialect::JsonTree& json = work_.json;
  // A length limit counts the characters of all texts.
  if (checks_.clean == nullptr || tenant_.empty() || !checks_.lengths.empty() || body.size() > kBodyBytesMax) {
    return json.Parse(body);
  }
  if (!json.Parse(body, [this](std::string_view list, std::string_view rest) { return SizeIfKnown(list, rest); })) {
    return false;
  }
  const bool few_values = json.root().values() + skipped_bytes_ / kBytesPerValueMin <= dialect::kJsonValuesMax / 2;
  remembers_ = few_values && HasIndependentLists(json.root());
  return remembers_ || known_ == 0 || json.Parse(body);
}

void CleanMessages::CollectNew() {
  if (!remembers_ || work_.texts.HasUnread() || !work_.texts.logprobs.empty()) {  // the next request must find them
    return;
  }
  for (const dialect::Json list : work_.json.root()) {
    const uint32_t form = list.is_array() ? FormOf(list.name()) : 0;
    for (const dialect::Json message : form == 0 ? dialect::Json() : list) {
      if (message.is_object() && message.values() > 1 &&
          message.raw().size() >= std::max(kMessageBytesMin, message.values() * kBytesPerValueMin)) {
        new_.push_back({message.raw(), form});
      }
    }
  }
  for (const std::string_view file : work_.texts.binaries) {
    Exclude({.content = file});
  }
}

size_t CleanMessages::Find(const Text& text) const {
  const std::less<> before;
  const auto message = std::ranges::partition_point(
      new_, [&](const Message& one) { return !before(text.content.data(), one.bytes.data() + one.bytes.size()); });
  const bool inside = message != new_.end() && !before(text.content.data(), message->bytes.data());
  return inside ? static_cast<size_t>(message - new_.begin()) : new_.size();
}

bool CleanMessages::Covers(const Text& text) const {
  const size_t index = Find(text);
  return index < new_.size() && 2 * text.content.size() > new_[index].bytes.size();
}

void CleanMessages::Exclude(const Text& text) {
  if (const size_t index = Find(text); index < new_.size()) {
    new_[index].clean = false;
  }
}

void CleanMessages::Reach(const Text& text) {
  for (; reached_ + 1 < new_.size() && !std::less<>()(text.content.data(), new_[reached_ + 1].bytes.data()) &&
         !work_.StopsAt(new_[reached_].bytes.size());
       ++reached_) {
    new_[reached_].fingerprint = FingerprintOf(new_[reached_]);
  }
}

void CleanMessages::Remember() {
  for (; reached_ < new_.size() && !work_.StopsAt(new_[reached_].bytes.size()); ++reached_) {
    new_[reached_].fingerprint = FingerprintOf(new_[reached_]);
  }
  for (const Message& message : std::span(new_).first(reached_)) {
    if (message.clean) {
      checks_.clean->Add(message.fingerprint);
    }
  }
}

}  // namespace aurora::guard
