// Conversation: says of a text in a request which message holds it, who wrote it, and whether the user has just sent
// it. Source: the protocols of OpenAI, Anthropic, Google, Amazon and Cohere. Thread: one at a time.
// Lifetime: that of the parsed body. Bounds: each message is read at most once, and only if a question needs it.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/guardrails/content/texts.h"
#include "dataplane/guardrails/engine/findings.h"

namespace aurora::guard {

// Whether `part` is a view of some bytes of `whole`.
bool LiesIn(std::string_view part, std::string_view whole);

// Whether the provider adds earlier turns that the request does not hold.
bool ContinuesStoredConversation(dialect::Json body);
// The same, judging only by the top-level members.
bool NamesStoredConversation(dialect::Json body);

class Conversation {
 public:
  // Messages that the parser has skipped are read when they are needed.
  explicit Conversation(dialect::Json body);

  // `part`: a view of the body.
  Place PlaceOf(std::string_view part) const;
  Author AuthorOf(const Text& text);
  // Whether it is in the user's newest message. In a request without messages, everything but the system prompt is.
  bool IsNewest(const Text& text);
  bool IsNewestFile(std::string_view file);
  // The index of the last message that a client sends for the first time together with this part.
  int EndOfTurn(std::string_view part);

 private:
  static constexpr size_t kNone = std::string_view::npos;

  struct Item {
    dialect::Json json;
    Place place;
  };
  struct Message {
    bool read = false;
    Author author = kByUser;
    std::vector<std::string_view> results;  // the blocks that tools have returned
    std::vector<std::string_view> texts;    // the other blocks of text
  };

  size_t FindItem(std::string_view part) const;
  size_t FindMessage(std::string_view part) const;
  const Message& Read(size_t index);
  size_t Newest();

  std::vector<Item> items_;  // the known members, or their elements, in the order of the body
  size_t first_ = 0;         // of the items that are messages
  size_t count_ = 0;
  std::vector<Message> messages_;
  std::vector<int> turn_ends_;  // for each message
  std::optional<size_t> newest_;
};

}  // namespace aurora::guard
