// Functions that write JSON, and that convert between text and the content of a JSON string.
// Thread: pure. Memory: writes to the end of the caller's string. Errors: none.
// Always: the same calls write the same bytes, because providers match their prompt cache by exact prefix.
#pragma once

#include <charconv>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "dataplane/base/json/json.h"
#include "dataplane/base/memory/arena.h"

namespace aurora::dialect {

// Appends `text` as the content of a JSON string, without quotes.
void AppendEscaped(std::string& out, std::string_view text);
// Appends the text that the content of a JSON string stands for. Half of a surrogate pair becomes U+FFFD.
void AppendUnescaped(std::string& out, std::string_view content);
// The same, in the arena. Content without an escape is returned as it is.
std::string_view Unescape(std::string_view content, memory::Arena& arena);
std::string_view Escape(std::string_view text, memory::Arena& arena);
// The content with only the escapes that JSON demands, so that equal names are equal bytes.
std::string_view Plain(std::string_view content, memory::Arena& arena);
std::string_view Join(std::string_view a, std::string_view b, memory::Arena& arena, std::string_view c = {});

// Writes one value after another, and places the commas itself.
class JsonWriter {
 public:
  explicit JsonWriter(std::string& out) : out_(out) {}

  JsonWriter& Object() { return Begin('{'); }
  JsonWriter& Array() { return Begin('['); }
  JsonWriter& EndObject() { return End('}'); }
  JsonWriter& EndArray() { return End(']'); }
  JsonWriter& Name(std::string_view name) { return Quoted(name, "\":"); }
  // A string, given its content with escapes.
  JsonWriter& Text(std::string_view content) { return Quoted(content, "\""); }
  // JSON bytes.
  JsonWriter& Raw(std::string_view json) {
    Comma();
    out_ += json;
    return *this;
  }
  JsonWriter& Number(int64_t value) {
    Comma();
    char digits[24];
    out_.append(digits, static_cast<size_t>(std::to_chars(digits, digits + sizeof digits, value).ptr - digits));
    return *this;
  }
  JsonWriter& Bool(bool value) { return Raw(value ? "true" : "false"); }

  // A member each.
  JsonWriter& Text(std::string_view name, std::string_view content);
  JsonWriter& Raw(std::string_view name, std::string_view json) { return Name(name).Raw(json); }
  JsonWriter& Number(std::string_view name, int64_t value) { return Name(name).Number(value); }
  JsonWriter& Bool(std::string_view name, bool value) { return Name(name).Bool(value); }
  JsonWriter& Object(std::string_view name) { return Name(name).Object(); }
  JsonWriter& Array(std::string_view name) { return Name(name).Array(); }

  // Copies the members of an object that have one of these names.
  JsonWriter& Members(Json object, std::initializer_list<std::string_view> names);

  std::string& out() { return out_; }

 private:
  // A value that ends in one of these characters stands before the next one.
  bool NeedsComma() const {
    const char last = out_.empty() ? ' ' : out_.back();
    return last == '"' || last == '}' || last == ']' || last == 'e' || last == 'l' || (last >= '0' && last <= '9');
  }
  void Comma() {
    if (NeedsComma()) {
      out_ += ',';
    }
  }
  // Writes a comma if one is due, a quote, `content` and `end`.
  JsonWriter& Quoted(std::string_view content, std::string_view end);
  JsonWriter& Begin(char c) {
    Comma();
    out_ += c;
    return *this;
  }
  JsonWriter& End(char c) {
    out_ += c;
    return *this;
  }

  std::string& out_;
};

}  // namespace aurora::dialect
