#include "dataplane/translate/ir/json.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "dataplane/base/scan/scan.h"
#include "dataplane/translate/ir/json_limits.h"
#include "shared/base/json_string.h"

namespace aurora::dialect {
namespace {

constexpr size_t kNodesKept = 4096;

class JsonReader {
 public:
  JsonReader(std::string_view text, std::vector<JsonNode>& nodes)
      : at_(text.data()), end_(text.data() + text.size()), nodes_(nodes) {}

  bool Document() {
    SkipSpace();
    if (!Value("", 0, 0)) {
      return false;
    }
    SkipSpace();
    return at_ == end_;
  }
  JsonLimit exceeded() const { return exceeded_; }

 private:
  [[gnu::always_inline]] void SkipSpace() {
    while (at_ != end_ && *at_ <= ' ' && (*at_ == ' ' || *at_ == '\n' || *at_ == '\r' || *at_ == '\t')) {
      ++at_;
    }
  }
  bool Take(char c) {
    if (at_ == end_ || *at_ != c) {
      return false;
    }
    ++at_;
    return true;
  }
  bool Word(std::string_view word) {
    if (static_cast<size_t>(end_ - at_) < word.size() || std::string_view(at_, word.size()) != word) {
      return false;
    }
    at_ += word.size();
    return true;
  }
  bool Digits() {
    const char* from = at_;
    while (at_ != end_ && *at_ >= '0' && *at_ <= '9') {
      ++at_;
    }
    return at_ != from;
  }
  bool Number() {
    Take('-');
    if (!Take('0') && !Digits()) {
      return false;
    }
    if (Take('.') && !Digits()) {
      return false;
    }
    if (Take('e') || Take('E')) {
      if (!Take('+')) {
        Take('-');
      }
      return Digits();
    }
    return true;
  }
  // Reads a string with its quotes.
  [[gnu::always_inline]] bool String(bool& escaped) {
    if (!Take('"')) {
      return false;
    }
    at_ = FindJsonSpecial(at_, end_);
    if (Take('"')) [[likely]] {  // most strings are short, and have no escape
      return true;
    }
    const size_t end = scan::EndOfJsonString({at_ - 1, end_}, 1);
    escaped = true;
    at_ += end == scan::kNone ? 0 : end;
    return end != scan::kNone;
  }

  bool Value(const char* name, uint32_t name_size, int depth) {
    if (at_ == end_) {
      return false;
    }
    if (depth > kJsonDepthMax || nodes_.size() >= kJsonValuesMax) {
      exceeded_ = depth > kJsonDepthMax ? JsonLimit::kDepth : JsonLimit::kValues;
      return false;
    }
    const size_t index = nodes_.size();
    const char* from = at_;
    JsonNode& node = nodes_.emplace_back();
    node.name = name;
    node.name_size = name_size;
    node.text = from;
    bool good = false;
    switch (*at_) {
      case '{':
        node.kind = JsonKind::kObject;
        good = Members(depth);
        break;
      case '[':
        node.kind = JsonKind::kArray;
        good = Elements(depth, index);
        break;
      case '"':
        node.kind = JsonKind::kString;
        good = String(node.escaped);
        break;
      case 't':
        node.kind = JsonKind::kTrue;
        good = Word("true");
        break;
      case 'f':
        node.kind = JsonKind::kFalse;
        good = Word("false");
        break;
      case 'n':
        good = Word("null");
        break;
      default:
        node.kind = JsonKind::kNumber;
        good = Number();
    }
    // The list may have moved since.
    nodes_[index].size = static_cast<uint32_t>(at_ - from);
    nodes_[index].span = static_cast<uint32_t>(nodes_.size() - index);
    return good;
  }

  bool Members(int depth) {
    ++at_;
    SkipSpace();
    if (Take('}')) {
      return true;
    }
    while (true) {
      const char* name = at_;
      bool escaped = false;
      if (!String(escaped)) {
        return false;
      }
      const auto size = static_cast<uint32_t>(at_ - name - 2);
      SkipSpace();
      if (!Take(':')) {
        return false;
      }
      SkipSpace();
      if (!Value(name + 1, size, depth + 1)) {
        return false;
      }
      SkipSpace();
      if (Take('}')) {
        return true;
      }
      if (!Take(',')) {
        return false;
      }
      SkipSpace();
    }
  }

  bool Elements(int depth, size_t index) {
    ++at_;
    SkipSpace();
    if (Take(']')) {
      return true;
    }
    bool numbers = true;
    while (true) {
      if (at_ != end_ && numbers && (*at_ == '-' || (*at_ >= '0' && *at_ <= '9'))) {
        if (!Number()) {
          return false;
        }
      } else if (numbers && nodes_.size() == index + 1 && nodes_[index].text + 1 != at_ && !OnlySpaceBefore(index)) {
        return Again(depth, index);  // numbers and other values: read them again as children
      } else {
        numbers = false;
        if (!Value("", 0, depth + 1)) {
          return false;
        }
      }
      SkipSpace();
      if (Take(']')) {
        return true;
      }
      if (!Take(',')) {
        return false;
      }
      SkipSpace();
    }
  }
  bool OnlySpaceBefore(size_t index) const {
    for (const char* p = nodes_[index].text + 1; p != at_; ++p) {
      if (static_cast<unsigned char>(*p) > ' ') {
        return false;
      }
    }
    return true;
  }
  bool Again(int depth, size_t index) {
    at_ = nodes_[index].text + 1;
    while (true) {
      SkipSpace();
      if (!Value("", 0, depth + 1)) {
        return false;
      }
      SkipSpace();
      if (Take(']')) {
        return true;
      }
      if (!Take(',')) {
        return false;
      }
    }
  }

  const char* at_;
  const char* end_;
  std::vector<JsonNode>& nodes_;
  JsonLimit exceeded_ = JsonLimit::kNone;
};

}  // namespace

JsonLimit ExceededJsonLimit(std::string_view text) {
  std::vector<JsonNode> nodes;
  JsonReader reader(text, nodes);
  reader.Document();
  return reader.exceeded();
}

bool JsonTree::Parse(std::string_view text) {
  constexpr size_t kBytesPerValue = 96;  // in a long conversation
  nodes_.clear();
  nodes_.reserve(std::min(text.size() / kBytesPerValue, kJsonValuesMax));
  if (text.size() < UINT32_MAX && JsonReader(text, nodes_).Document()) {
    return true;
  }
  nodes_.clear();
  return false;
}

void JsonTree::Trim() {
  if (nodes_.capacity() > kNodesKept) {
    nodes_ = {};
  }
}

Json Json::operator[](std::string_view name) const {
  if (is_object()) {
    for (const Json member : *this) {
      if (member.name() == name) {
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
