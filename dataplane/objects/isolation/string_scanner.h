// Finds the strings of JSON without checking its grammar. A line end closes a string, so that the lines of a form's
// file are read whatever came before them.
// Thread: pure. Lifetime: the text outlives it.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/payload/text_find.h"

namespace aurora::objects {

class StringScanner {
 public:
  explicit StringScanner(std::string_view text) : at_(text.data()), end_(text.data() + text.size()) {}

  // The content of the next string, with its escapes.
  bool Next(std::string_view& content, bool by_line) {
    const char* const next = llm::SkipJsonSpace(at_, end_);
    follows_comma_ = next != end_ && *next == ',';
    for (at_ = std::find(at_, end_, '"'); at_ != end_; at_ = std::find(at_, end_, '"')) {
      const char* const begin = ++at_;
      by_line ? SkipInLine() : Skip();
      if (at_ != end_ && *at_ == '"') {
        content = {begin, at_++};
        return true;
      }
    }
    return false;
  }
  // The next bracket or brace, or '"' for a string with its `content`. 0: the text has ended.
  char NextToken(std::string_view& content) {
    for (; at_ != end_; ++at_) {
      if (*at_ == '"') {
        return Next(content, false) ? '"' : '\0';
      }
      if (*at_ == '[' || *at_ == ']' || *at_ == '{' || *at_ == '}') {
        return *at_++;
      }
    }
    return '\0';
  }
  // After a name.
  bool at_array() const {
    const char* const value = llm::SkipJsonSpace(llm::SkipJsonSpace(at_, end_) + 1, end_);
    return value != end_ && *value == '[';
  }
  // Whether a comma came directly after the previous string.
  bool follows_comma() const { return follows_comma_; }
  bool at_name() const {
    const char* const next = llm::SkipJsonSpace(at_, end_);
    return next != end_ && *next == ':';
  }
  // After a name: if an object follows, the strings inside it are free-form.
  void MarkFreeForm(bool by_line) {
    const char* const value = llm::SkipJsonSpace(llm::SkipJsonSpace(at_, end_) + 1, end_);
    if (free_form() || value == end_ || *value != '{') {
      return;
    }
    const char* const name_end = std::exchange(at_, value);
    for (size_t depth = 0; at_ != end_ && (!by_line || *at_ != '\n');) {
      const char c = *at_++;
      if (c == '"') {
        by_line ? SkipInLine() : Skip();
        at_ += at_ != end_ && *at_ == '"' ? 1 : 0;
      }
      depth += c == '{' ? 1 : 0;
      if (c == '}' && --depth == 0) {
        break;
      }
    }
    free_form_end_ = std::exchange(at_, name_end);
  }
  bool free_form() const { return at_ <= free_form_end_; }

 private:
  void Skip() {
    for (at_ = llm::FindQuoteOrEscape(at_, end_); at_ != end_ && *at_ == '\\';) {
      at_ = end_ - at_ < 2 ? end_ : llm::FindQuoteOrEscape(at_ + 2, end_);
    }
  }
  void SkipInLine() {
    while (at_ != end_ && *at_ != '"' && *at_ != '\n') {
      at_ += *at_ == '\\' && end_ - at_ > 1 && at_[1] != '\n' ? 2 : 1;
    }
  }

  const char* at_;
  const char* const end_;
  const char* free_form_end_ = at_;
  bool follows_comma_ = false;
};

inline std::string_view Unescaped(std::string_view content, std::string& room) {
  if (content.find('\\') == std::string_view::npos) {
    return content;
  }
  room.clear();
  dialect::AppendUnescaped(room, content);
  return room;
}

}  // namespace aurora::objects
