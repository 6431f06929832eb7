// PlainChat: recognizes a stream of Chat Completions that has only `content`, one reasoning and ordinary calls. Its
// translation has the same texts, so they need no second check. Thread: one at a time.
// Always: once a stream has other texts, it stays so.
#pragma once

#include <cstdint>

#include "dataplane/base/json/json.h"
#include "dataplane/guardrails/content/events.h"

namespace aurora::guard {

class PlainChat {
 public:
  void Read(dialect::Json event, const EventTexts& read);
  bool has_other_texts() const { return other_texts_; }

 private:
  uint64_t content_ = 0;  // the ids of these two texts
  uint64_t reasoning_ = 0;
  bool other_texts_ = false;
};

}  // namespace aurora::guard
