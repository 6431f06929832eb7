// RestEvent: the event that carries the end of a text which a filter has held back. It repeats the address of the
// text's first event. Thread: a value.
// Always: a reader of the stream assigns it to that text, until IsDisplaced. Judges, which read the checked stream
// again, and clients therefore join the same pieces as the first check did.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/guardrails/content/events.h"
#include "dataplane/guardrails/content/items.h"
#include "dataplane/guardrails/engine/envelope.h"

namespace aurora::guard {

// The event that is being checked.
struct CurrentEvent {
  dialect::Json json;
  std::string_view frame;  // see ReadEvent
  const Envelope& envelope;
  const EventTexts& read;
  const Texts& whole;
  Items& items;
  std::optional<TextPlaces> places = {};  // made when it opens its first text
  size_t opened = 0;
};

class RestEvent {
 public:
  // Nothing: no event could continue this text, for example because a part of its address looks like a text and so
  // may not be repeated.
  static std::optional<RestEvent> For(CurrentEvent& event, const Text& text);

  void Append(std::string_view rest, std::string& out) const;
  // Whether the address now leads to another item.
  bool IsDisplaced(const Items& items) const { return address_.has_value() && items.Find(*address_) != item_; }

 private:
  explicit RestEvent(Envelope envelope) : envelope_(std::move(envelope)) {}
  bool ReadBack(CurrentEvent& event, uint64_t text);

  Envelope envelope_;
  std::string front_;  // the data up to the text, and from there on
  std::string back_;
  std::optional<Items::Address> address_;
  uint64_t item_ = 0;
};

}  // namespace aurora::guard
