// Store: answers of /v1/responses that this gateway has translated, so that later requests can name them instead of
// repeating them. Providers of other protocols keep nothing themselves.
// Source: `previous_response_id` and `item_reference` of OpenAI's Responses API.
// Thread: pure; whoever shares a store between threads guards it. Memory: at most the bytes that it is made with.
// Bounds: kTurnsMax turns in a conversation, each kept for kKept after the latest of them.
// Always: only the API key that got an answer finds it. A conversation is found whole or not at all.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "shared/base/time.h"

namespace aurora::responses {

inline constexpr Duration kKept = Duration::Seconds(3600);
inline constexpr size_t kTurnsMax = 1000;
inline constexpr size_t kPageBytes = size_t{64} << 10;

// A request and its answer. Items are JSON objects with commas between them.
struct Turn {
  std::string_view owner;     // the id of the API key, followed by the path of a person who owns it or has signed in
  std::string_view id;        // of the answer
  std::string_view previous;  // the answer before it; "" = the conversation begins here
  std::string_view input;
  std::string_view output;
};

// Reads the joined pages of Store::Page. The result points into the arguments.
std::optional<Turn> ParseTurn(std::string_view owner, std::string_view id, std::string_view pages);

class Store {
 public:
  virtual ~Store() = default;
  virtual void Keep(const Turn& turn, Instant now) = 0;
  // Appends the items of the conversation up to this answer. False: a part of it is not here.
  virtual bool Recall(std::string_view owner, std::string_view id, Instant now, std::string& items) = 0;
  // Appends only what this answer has added.
  virtual bool Output(std::string_view owner, std::string_view id, Instant now, std::string& items) = 0;
  // Turn::previous of this response. Absent: it is not stored here.
  virtual std::optional<std::string> Previous(std::string_view owner, std::string_view id, Instant now) = 0;
  // For another node: the turn's encoding from `offset` on. Only its last page is shorter than kPageBytes.
  virtual std::optional<std::string> Page(std::string_view owner, std::string_view id, Instant now, size_t offset) = 0;
};

class MemoryStore final : public Store {
 public:
  explicit MemoryStore(size_t bytes_max) : bytes_max_(bytes_max) {}

  void Keep(const Turn& turn, Instant now) override;
  bool Recall(std::string_view owner, std::string_view id, Instant now, std::string& items) override;
  bool Output(std::string_view owner, std::string_view id, Instant now, std::string& items) override;
  std::optional<std::string> Previous(std::string_view owner, std::string_view id, Instant now) override;
  std::optional<std::string> Page(std::string_view owner, std::string_view id, Instant now, size_t offset) override;

  // Forgets all turns of the owners for which this returns true.
  void Erase(const std::function<bool(std::string_view owner)>& is_erased);

  size_t bytes() const { return bytes_; }

 private:
  struct Entry {
    std::string owner;
    std::string id;
    std::string previous;
    std::string input;
    std::string output;
    Instant until;
  };
  using Entries = std::list<Entry>;

  static size_t SizeOf(const Entry& entry);
  Entry* Find(std::string_view owner, std::string_view id, Instant now);
  void Forget();

  const size_t bytes_max_;
  size_t bytes_ = 0;
  // Those that are needed longest stand in front. Earlier turns stand before later ones of their conversation, so a
  // conversation loses its end first.
  Entries entries_;
  std::unordered_map<std::string_view, Entries::iterator> by_id_;  // the names are those of the entries
};

}  // namespace aurora::responses
