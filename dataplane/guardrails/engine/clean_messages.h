// CleanMessages: spares the check of one request the messages and tools that have passed it before, byte for byte. They
// are not even parsed. CleanTexts remembers them like texts.
// Thread: one at a time. Bounds: only in a body of up to kBodyBytesMax.
// Always: the check has the result that it would have without this class.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/guardrails/content/texts.h"
#include "dataplane/guardrails/engine/plan.h"
#include "dataplane/guardrails/engine/stream_check.h"

namespace aurora::guard {

class CleanMessages {
 public:
  // Up to this size, skipped messages cannot hide that a body has too many texts (Texts::HasRoom).
  static constexpr size_t kBodyBytesMax = 8 * dialect::kJsonValuesMax;
  // A shorter message is checked faster than it is looked up.
  static constexpr size_t kMessageBytesMin = 128;

  CleanMessages(const Checks& checks, std::string_view tenant, Workspace& work)
      : checks_(checks), tenant_(tenant), work_(work) {}

  // Parses the body into the workspace. A message that has passed before has no members there.
  bool Parse(std::string_view body);
  // Once the workspace has the texts of that body: notes which of its messages can be remembered.
  void CollectNew();
  // The check has come to this text. The messages before it get their fingerprints while they are in the cache.
  void Reach(const Text& text);
  // Whether this text is most of a new message, so that it need not be remembered by itself.
  bool Covers(const Text& text) const;
  // Whether most messages have passed before. Then the others were probably sent before too, and changed by a stage.
  bool resent() const { return known_ > unknown_; }
  // A stage has changed this text, or might do so in another request.
  void Exclude(const Text& text);
  // All texts have been checked: remembers the new messages that were not excluded.
  void Remember();

 private:
  struct Message {
    std::string_view bytes;
    uint32_t form = 0;
    bool clean = true;
    CleanTexts::Fingerprint fingerprint = {};
  };

  // The message that `rest` begins with; `clean` if it is known. Without bytes: it is short or damaged.
  Message LookUp(uint32_t form, std::string_view rest);
  size_t SizeIfKnown(std::string_view list, std::string_view rest);
  // The index in `new_`; its size: the text is in none of them.
  size_t Find(const Text& text) const;
  CleanTexts::Fingerprint FingerprintOf(const Message& message) const;

  const Checks& checks_;
  const std::string_view tenant_;
  Workspace& work_;
  bool remembers_ = false;
  size_t known_ = 0;
  size_t unknown_ = 0;
  size_t skipped_bytes_ = 0;
  size_t rest_bytes_ = kBodyBytesMax;  // of the body, from the previous message on
  uint64_t previous_tag_ = 0;          // of the last message that was looked up
  size_t misguessed_bytes_ = 0;        // that were fingerprinted in vain; at most the size of the body
  size_t reached_ = 0;                 // of `new_`: those before it have their fingerprints
  std::vector<Message> new_;           // in the order of the body
};

}  // namespace aurora::guard
