#include "dataplane/http/payload/conversation.h"

#include <algorithm>
#include <cstring>
#include <iterator>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/json_skip.h"

namespace aurora::llm {
namespace {

constexpr int kSystemMessagesMax = 16;
constexpr int kOpeningMessagesMax = 4;
constexpr size_t kPreambleBytesMin = 256;

// Strings that say what a part is, and not what the user said. Clients add or move some of them on later turns.
constexpr std::string_view kNoText[] = {"type", "role", "id", "status", "ttl"};

// Names that show that a request has, or may get, reasoning that only one account can decrypt. The first turn must
// already be known by them: many models reason before a tool call unasked, and encrypt what they may not store.
constexpr std::string_view kReasoningSigns[] = {"encrypted_content\"", "\"thinking", "\"reasoning",
                                                "ignature\"",          "\"tools\"",  "\"store\""};

// Reads one JSON text from a position on, without checking it.
class Cursor {
 public:
  Cursor(std::string_view text, size_t at) : text_(text), at_(at) {}

  size_t at() const { return at_; }
  // The next character that is not white space; '\0' at the end.
  char Peek() {
    at_ = std::min(text_.find_first_not_of(" \t\r\n", at_), text_.size());
    return at_ < text_.size() ? text_[at_] : '\0';
  }
  // Moves behind the character if it comes next.
  bool Take(char c) {
    if (Peek() != c) {
      return false;
    }
    ++at_;
    return true;
  }
  // The content of the string that comes next, with its escapes.
  std::string_view String() {
    const size_t begin = at_;
    Skip();
    return at_ - begin < 2 ? std::string_view() : text_.substr(begin + 1, at_ - begin - 2);
  }
  void Skip() {
    const char c = Peek();
    at_ = c == '"' || c == '[' || c == '{' ? SkipJson(text_, at_) : text_.find_first_of(",]}", at_);
    at_ = std::min(at_, text_.size());
  }
  // Moves to the value of the next member. False: the object has no more.
  bool Member(std::string_view& name) {
    if (!Take('{')) {
      Take(',');
    }
    if (Peek() != '"') {
      return false;
    }
    name = String();
    return Take(':');
  }

 private:
  const std::string_view text_;
  size_t at_;
};

class Hash {
 public:
  explicit Hash(size_t bytes) : most_(bytes), left_(bytes) {}

  size_t added() const { return most_ - left_; }
  bool full() const { return left_ == 0; }
  // False: it has enough.
  bool Add(std::string_view text) {
    text = text.substr(0, left_);
    left_ -= text.size();
    while (!text.empty()) {
      uint64_t word = 0;
      const size_t size = std::min(text.size(), sizeof word);
      std::memcpy(&word, text.data(), size);
      value_ = (value_ ^ word) * 0x9e3779b97f4a7c15;
      value_ ^= value_ >> 32;
      text.remove_prefix(size);
    }
    return left_ > 0;
  }
  uint64_t value() const { return std::max<uint64_t>(value_, 1); }

 private:
  uint64_t value_ = 0xcbf29ce484222325;
  size_t most_;
  size_t left_;
};

// It is several times faster than Hash, whose values must stay those of earlier releases.
class KeyedHash {
 public:
  explicit KeyedHash(uint64_t key) : value_(key) {}

  size_t added() const { return added_; }
  bool full() const { return added_ == kHashedBytesMax; }
  // False: it has enough.
  bool Add(std::string_view text) {
    text = text.substr(0, kHashedBytesMax - added_);
    added_ += text.size();
    value_ = text.empty() ? value_ : XXH3_64bits_withSeed(text.data(), text.size(), value_);
    return !full();
  }
  uint32_t value() const { return added_ == 0 ? 0 : std::max(static_cast<uint32_t>(value_), 1U); }

 private:
  uint64_t value_;
  size_t added_ = 0;
};

std::string_view RoleOf(std::string_view body, size_t message) {
  Cursor cursor(body, message);
  for (std::string_view name; cursor.Member(name); cursor.Skip()) {
    if (name == "role" && cursor.Peek() == '"') {
      return cursor.String();
    }
  }
  return {};
}

template <class AnyHash>
void AddTexts(std::string_view body, size_t begin, size_t end, AnyHash& hash) {
  std::string_view name;
  for (size_t at = body.find('"', begin); at < end; at = body.find('"', at)) {
    Cursor cursor(body, at);
    const std::string_view text = cursor.String();
    at = cursor.at();
    if (cursor.Peek() == ':') {
      name = text;
    } else if (std::find(std::begin(kNoText), std::end(kNoText), name) == std::end(kNoText) && !hash.Add(text)) {
      break;
    }
  }
}

// The cursor stands at the first message. Returns where the system messages before the opening end.
template <class AnyHash>
size_t AddOpening(std::string_view body, Cursor& cursor, AnyHash& hash) {
  size_t begin = cursor.at();
  for (int i = 0; i < kSystemMessagesMax && cursor.Peek() == '{'; ++i) {
    begin = cursor.at();
    cursor.Skip();
    if (const std::string_view role = RoleOf(body, begin); role != "system" && role != "developer") {
      break;
    }
    cursor.Take(',');
  }
  const size_t opening = begin;
  AddTexts(body, begin, cursor.at(), hash);
  // Codex sends its preamble as messages of their own.
  const int messages = hash.added() < kPreambleBytesMin ? 1 : kOpeningMessagesMax;
  for (int i = 1; i < messages && !hash.full() && cursor.Take(',') && RoleOf(body, cursor.at()) == "user"; ++i) {
    begin = cursor.at();
    cursor.Skip();
    AddTexts(body, begin, cursor.at(), hash);
  }
  return opening;
}

// Claude Code begins its system prompt with a line that differs between requests, and that Anthropic does not cache.
std::string_view WithoutAttribution(std::string_view system) {
  constexpr size_t kWithinBytes = 64;
  const size_t line = system.substr(0, kWithinBytes).find("x-anthropic-billing-header:");
  return line == std::string_view::npos ? system : system.substr(std::min(system.find('"', line), system.size()));
}

uint64_t HashOfOpening(std::string_view body, Hash hash) {
  Cursor cursor(body, 0);
  for (std::string_view name; cursor.Member(name); cursor.Skip()) {
    if (name != "messages" && name != "input" && name != "contents") {
      continue;
    }
    if (const size_t begin = cursor.at(); cursor.Take('[')) {
      AddOpening(body, cursor, hash);
    } else {
      cursor.Skip();
      AddTexts(body, begin, cursor.at(), hash);
    }
    return hash.value();
  }
  return 0;
}

}  // namespace

uint64_t ConversationOf(std::string_view body, std::string_view person, std::string_view session) {
  const auto has = [body](std::string_view text) { return scan::Contains(body, text); };
  if (body.size() < kCachedBytesMin && std::ranges::none_of(kReasoningSigns, has)) {
    return 0;
  }
  // With a session's id, less text is needed, and a later change of it does no harm.
  Hash hash(session.empty() ? kConversationTextMax : kCachedBytesMin);
  hash.Add(person);
  hash.Add(session);
  return HashOfOpening(body, hash);
}

uint64_t AnyConversationOf(std::string_view body) {
  return HashOfOpening(body, Hash(kCachedBytesMin));
}

model::PromptHashes HashPrompt(std::string_view body, const PromptParts& parts, uint64_t key) {
  const auto text_of = [body](ByteRange range) { return body.substr(range.begin, range.end - range.begin); };
  KeyedHash tools(key);
  tools.Add(text_of(parts.tools));
  KeyedHash system(key);
  system.Add(WithoutAttribution(text_of(parts.system)));

  KeyedHash opening(key);
  const std::string_view messages = text_of(parts.messages).substr(0, kHashedBytesMax);
  if (Cursor cursor(messages, 0); cursor.Take('[')) {
    const size_t first = cursor.at();
    system.Add(messages.substr(first, AddOpening(messages, cursor, opening) - first));
  } else {
    opening.Add(messages);
  }
  return {.opening = opening.value(), .system = system.value(), .tools = tools.value()};
}

}  // namespace aurora::llm
