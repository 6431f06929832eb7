// PlainChat: recognizes a stream of Chat Completions that has only `content`, one reasoning and ordinary calls. Its
// translation has the same texts, so they need no second check. Thread: one at a time.
// Always: a member that it does not know counts as another text. Once a stream has other texts, it stays so.
#pragma once

#include <cstdint>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/guardrails/content/events.h"

namespace aurora::guard {

class PlainChat {
 public:
  // Returns whether this event is plain.
  bool Read(dialect::Json event, const EventTexts& read);
  bool has_other_texts() const { return other_texts_; }

 private:
  // The texts of a translation. The call with index i is kFirstCall + i.
  enum Slot : uint8_t { kContent, kReasoning, kFirstCall };

  bool IsPlainCall(dialect::Json call, const EventTexts& read);
  bool IsPlainDelta(dialect::Json delta, const EventTexts& read);
  bool Pair(size_t slot, dialect::Json piece, const EventTexts& read);

  std::vector<uint64_t> texts_;  // the guardrails' id of the text in each slot; 0: none yet
  int64_t paired_ = 0;           // pieces of the current event
  bool other_texts_ = false;
};

}  // namespace aurora::guard
