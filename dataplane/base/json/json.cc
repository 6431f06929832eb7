#include "dataplane/base/json/json.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "dataplane/base/json/digits.h"
#include "dataplane/base/json/json_limits.h"
#include "dataplane/base/memory/poison.h"
#include "dataplane/base/scan/scan.h"
#include "shared/base/json_string.h"
#include "shared/base/short_text.h"

namespace aurora::dialect {
namespace {

constexpr size_t kNodesKept = 4096;

// Each function takes the position of what it reads, and returns the position after it; null: the text is not valid.
class JsonReader {
 public:
  JsonReader(std::string_view text, std::vector<JsonNode>& nodes, const JsonTree::Skipper* skip = nullptr)
      : begin_(text.data()), end_(text.data() + text.size()), nodes_(nodes), skip_(skip) {}

  bool Document() {
    const char* const at = Value(Space(begin_), "", 0);
    return at != nullptr && Space(at) == end_;
  }
  JsonLimit exceeded() const { return exceeded_; }

 private:
  [[gnu::always_inline]] bool Is(const char* at, char c) const { return at != end_ && *at == c; }
  [[gnu::always_inline]] const char* Space(const char* at) const {
    if (at != end_ && *at > ' ') [[likely]] {
      return at;
    }
    while (at != end_ && (*at == ' ' || *at == '\n' || *at == '\r' || *at == '\t')) {
      ++at;
    }
    return at;
  }
  // Whether `c` is next after any white space, which is skipped. Most documents have none.
  [[gnu::always_inline]] bool Reaches(const char*& at, char c) const {
    if (Is(at, c)) [[likely]] {
      return true;
    }
    at = Space(at);
    return Is(at, c);
  }
  const char* Word(const char* at, std::string_view word) const {
    return std::string_view(at, end_).starts_with(word) ? at + word.size() : nullptr;
  }
  const char* Digits(const char* from) const {
    const char* at = from;
    while (at != end_ && *at >= '0' && *at <= '9') {
      ++at;
    }
    return at == from ? nullptr : at;
  }
  const char* Number(const char* at) const {
    at += Is(at, '-') ? 1 : 0;
    at = Is(at, '0') ? at + 1 : Digits(at);
    if (at != nullptr && Is(at, '.')) {
      at = Digits(at + 1);
    }
    if (at != nullptr && (Is(at, 'e') || Is(at, 'E'))) {
      at = Digits(at + (Is(at + 1, '+') || Is(at + 1, '-') ? 2 : 1));
    }
    return at;
  }
  // Requires: `at` is the opening quote.
  [[gnu::always_inline]] const char* String(const char* at, bool& escaped) const {
    at = FindJsonSpecial(at + 1, end_);
    if (Is(at, '"')) [[likely]] {  // most strings are short, and have no escape
      return at + 1;
    }
    const size_t end = scan::EndOfJsonString({at - 1, end_}, 1);
    escaped = true;
    return end == scan::kNone ? nullptr : at + end;
  }

  // Most values are strings, which need no call.
  [[gnu::always_inline]] const char* Value(const char* at, std::string_view name, int depth,
                                           bool name_escaped = false) {
    if (at == end_) {
      return nullptr;
    }
    if (depth > kJsonDepthMax || nodes_.size() >= kJsonValuesMax) [[unlikely]] {
      exceeded_ = depth > kJsonDepthMax ? JsonLimit::kDepth : JsonLimit::kValues;
      return nullptr;
    }
    JsonNode& node = nodes_.emplace_back();  // filled in place: copying fields that were just written stalls
    node.name = name.data();
    node.name_size = static_cast<uint32_t>(name.size());
    node.name_escaped = name_escaped;
    node.text = at;
    if (*at != '"') {
      return OtherValue(at, depth);
    }
    const char* const end = String(at, node.escaped);
    node.kind = JsonKind::kString;
    node.size = end == nullptr ? 0 : static_cast<uint32_t>(end - at);
    return end;
  }

  // Fills in the last node.
  [[gnu::flatten]] const char* OtherValue(const char* at, int depth) {
    const size_t index = nodes_.size() - 1;
    JsonKind kind = JsonKind::kNull;
    const char* end = nullptr;
    switch (*at) {
      case '{':
        kind = JsonKind::kObject;
        end = Members(at, depth);
        break;
      case '[':
        kind = JsonKind::kArray;
        end = Elements(at, depth);
        break;
      case 't':
        kind = JsonKind::kTrue;
        end = Word(at, "true");
        break;
      case 'f':
        kind = JsonKind::kFalse;
        end = Word(at, "false");
        break;
      case 'n':
        end = Word(at, "null");
        break;
      default:
        kind = JsonKind::kNumber;
        end = Number(at);
    }
    JsonNode& node = nodes_[index];
    node.kind = kind;
    node.size = end == nullptr ? 0 : static_cast<uint32_t>(end - at);
    node.span = static_cast<uint32_t>(nodes_.size() - index);
    return end;
  }

  const char* Members(const char* at, int depth) {
    if (skip_ != nullptr && depth == 2 && !list_.empty()) {
      if (const size_t size = (*skip_)(list_, {at, end_}); size > 0) {
        return at + size;
      }
    }
    if (!Reaches(++at, '"')) {
      return Is(at, '}') ? at + 1 : nullptr;
    }
    do {
      bool escaped = false;
      const char* const name_end = String(at, escaped);
      const char* colon = name_end;
      if (name_end == nullptr || !Reaches(colon, ':')) {
        break;
      }
      at = Value(Space(colon + 1), {at + 1, name_end - 1}, depth + 1, escaped);
      if (at == nullptr) {
        break;
      }
      if (!Reaches(at, ',')) {
        return Is(at, '}') ? at + 1 : nullptr;
      }
    } while (Reaches(++at, '"'));
    return nullptr;
  }

  const char* NumberInList(const char* at) const {
    if (end_ - at >= Fraction::kReadBytes && *at <= '0' && *at >= '-') {
      if (const Fraction fraction(at); fraction.valid()) {
        return fraction.end();
      }
    }
    return Number(at);
  }

  // Null: the array is not one of numbers alone.
  const char* Numbers(const char* at) const {
    while ((at = NumberInList(at)) != nullptr) {
      at = Space(at);
      if (!Is(at, ',')) {
        return Is(at, ']') ? at + 1 : nullptr;
      }
      at = Space(at + 1);
    }
    return nullptr;
  }

  const char* Elements(const char* at, int depth) {
    at = Space(at + 1);
    if (const char* const end = Is(at, ']') ? at + 1 : Numbers(at); end != nullptr) {
      return end;
    }
    if (depth == 1) {
      list_ = Json(&nodes_.back()).name();
    }
    while ((at = Value(at, "", depth + 1)) != nullptr) {
      if (!Reaches(at, ',')) {
        break;
      }
      at = Space(at + 1);
    }
    if (depth == 1) {
      list_ = {};
    }
    return at != nullptr && Is(at, ']') ? at + 1 : nullptr;
  }

  const char* const begin_;
  const char* const end_;
  std::vector<JsonNode>& nodes_;
  const JsonTree::Skipper* const skip_;
  std::string_view list_;  // the name of the document's member whose elements are being read
  JsonLimit exceeded_ = JsonLimit::kNone;
};

}  // namespace

JsonLimit ExceededJsonLimit(std::string_view text) {
  std::vector<JsonNode> nodes;
  JsonReader reader(text, nodes);
  reader.Document();
  return reader.exceeded();
}

bool JsonTree::Read(std::string_view text, const Skipper* skip) {
  constexpr size_t kBytesPerValue = 96;  // in a long conversation
  nodes_.clear();
  memory::Unpoison(reinterpret_cast<const char*>(nodes_.data()), nodes_.capacity() * sizeof(JsonNode));
  nodes_.reserve(std::min(text.size() / kBytesPerValue, kJsonValuesMax));
  const bool valid = text.size() < UINT32_MAX && JsonReader(text, nodes_, skip).Document();
  if (!valid) {
    nodes_.clear();
  }
  // The nodes of an earlier document point into memory that may now belong to another request.
  memory::Poison(reinterpret_cast<const char*>(nodes_.data() + nodes_.size()),
                 (nodes_.capacity() - nodes_.size()) * sizeof(JsonNode));
  return valid;
}

void JsonTree::Trim() {
  if (nodes_.capacity() > kNodesKept) {
    nodes_ = {};
  }
}

Json Json::operator[](std::string_view name) const {
  if (is_object()) {
    for (const Json member : *this) {
      if (EqualShort(member.name(), name)) {
        return member;
      }
    }
  }
  return {};
}

bool Json::empty() const {
  if (!is_array() && !is_object()) {
    return true;
  }
  for (const char c : raw().substr(1)) {
    if (static_cast<unsigned char>(c) > ' ') {
      return c == ']' || c == '}';
    }
  }
  return true;
}

std::optional<double> Json::Number() const {
  double value = 0;
  if (kind() != JsonKind::kNumber || std::from_chars(node_->text, node_->text + node_->size, value).ec != std::errc()) {
    return std::nullopt;
  }
  return value;
}

std::optional<int64_t> Json::Int() const {
  int64_t value = 0;
  const char* end = node_->text + node_->size;
  if (kind() == JsonKind::kNumber) {
    const auto [stop, error] = std::from_chars(node_->text, end, value);
    if (error == std::errc() && stop == end) {
      return value;
    }
  }
  const std::optional<double> number = Number();
  if (!number || std::abs(*number) > 9e15) {
    return std::nullopt;
  }
  return static_cast<int64_t>(std::floor(*number));
}

}  // namespace aurora::dialect
