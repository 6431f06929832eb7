#include "dataplane/base/json/json_writer.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "dataplane/base/json/json_unescape.h"
#include "dataplane/base/scan/hex.h"
#include "dataplane/base/scan/scan.h"
#include "shared/base/json_string.h"
#include "shared/base/short_text.h"
#include "shared/base/utf8.h"

namespace aurora::dialect {
namespace {

// Of four bytes, up to the first one that is no digit.
[[gnu::always_inline]] inline uint32_t HexOf(std::string_view digits) {
  if (const int32_t all = scan::ValueOfHex4(digits.data()); all >= 0) [[likely]] {
    return static_cast<uint32_t>(all);
  }
  uint32_t value = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), value, 16);
  return value;
}

// The second half of the surrogate pair that begins with `code`, if `rest` begins with its escape; otherwise 0.
uint32_t SecondHalf(uint32_t code, std::string_view rest) {
  if (code < 0xd800 || code >= 0xdc00 || rest.size() < 6 || rest[0] != '\\' || rest[1] != 'u') {
    return 0;
  }
  const uint32_t low = HexOf(rest.substr(2, 4));
  return low >= 0xdc00 && low < 0xe000 ? low : 0;
}

// Writes the text of `content` to `to`, which has room for content.size() bytes, and returns the end.
[[gnu::flatten]] char* UnescapeTo(char* to, std::string_view content) {
  for (size_t i = 0; i < content.size();) {
    i = EqualShort(content.substr(i, 2), "\\u") ? i : scan::UnescapeShort(content, i, to);
    if (i + 1 >= content.size()) {
      break;
    }
    if (i + 6 > content.size()) {
      *to++ = 'u';
      i += 2;
      continue;
    }
    uint32_t code = HexOf(content.substr(i + 2, 4));
    i += 6;
    if (const uint32_t low = SecondHalf(code, content.substr(i)); low != 0) {
      code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
      i += 6;
    }
    to = PutUtf8(to, code >= 0xd800 && code < 0xe000 ? 0xfffd : code);
  }
  return to;
}

// Short parts are joined first, because each append is a call into the library.
template <class... Parts>
[[gnu::always_inline]] inline void AppendAll(std::string& out, bool comma, Parts... parts) {
  std::array<char, 256> joined;  // NOLINT(cppcoreguidelines-pro-type-member-init): only what is written is read
  if ((std::string_view(parts).size() + ...) >= joined.size()) {
    if (comma) {
      out += ',';
    }
    (out.append(parts), ...);
    return;
  }
  joined[0] = ',';
  char* end = joined.data() + (comma ? 1 : 0);
  ((end = CopyShort(parts, end)), ...);
  out.append(joined.data(), static_cast<size_t>(end - joined.data()));
}

}  // namespace

void AppendEscaped(std::string& out, std::string_view text) {
  EscapeJson(text, JsonNewline::kShort, [&out](std::string_view part) { out += part; });
}

size_t EscapeSize(std::string_view content) {
  if (content.size() < 6 || content[1] != 'u') {
    return 2;
  }
  return SecondHalf(HexOf(content.substr(2, 4)), content.substr(6)) == 0 ? 6 : 12;
}

void AppendUnescaped(std::string& out, std::string_view content) {
  if (content.find('\\') == std::string_view::npos) {
    out += content;
    return;
  }
  const size_t before = out.size();
  out.resize(before + content.size());
  out.resize(static_cast<size_t>(UnescapeTo(out.data() + before, content) - out.data()));
}

std::string_view UnescapeInto(std::string& scratch, std::string_view content) {
  if (scratch.size() < content.size()) {
    scratch.resize(content.size());
  }
  return {scratch.data(), UnescapeTo(scratch.data(), content)};
}

std::string_view Unescape(std::string_view content, memory::Arena& arena) {
  if (content.find('\\') == std::string_view::npos) {
    return content;
  }
  char* text = arena.Allocate(content.size());
  char* end = UnescapeTo(text, content);
  arena.ShrinkTo(end);
  return {text, static_cast<size_t>(end - text)};
}

std::string_view Escape(std::string_view text, memory::Arena& arena) {
  if (FindJsonSpecial(text.data(), text.data() + text.size()) == text.data() + text.size()) {
    return text;
  }
  if (constexpr size_t kShortBytes = 512; text.size() <= kShortBytes) {  // the arguments of most tool calls
    std::array<char, 6 * kShortBytes> bytes;  // NOLINT(cppcoreguidelines-pro-type-member-init): written, then read
    char* end = bytes.data();
    EscapeJson(text, JsonNewline::kShort, [&end](std::string_view part) { end = CopyShort(part, end); });
    return arena.Copy({bytes.data(), end});
  }
  std::string escaped;
  AppendEscaped(escaped, text);
  return arena.Copy(escaped);
}

std::string_view Plain(std::string_view content, memory::Arena& arena) {
  return content.find('\\') == std::string_view::npos ? content : Escape(Unescape(content, arena), arena);
}

std::string_view Join(std::string_view a, std::string_view b, memory::Arena& arena, std::string_view c) {
  char* text = arena.Allocate(a.size() + b.size() + c.size());
  char* to = text;
  for (const std::string_view part : {a, b, c}) {
    if (!part.empty()) {
      std::memcpy(to, part.data(), part.size());
      to += part.size();
    }
  }
  return {text, static_cast<size_t>(to - text)};
}

JsonWriter& JsonWriter::Quoted(std::string_view content, std::string_view end) {
  AppendAll(out_, NeedsComma(), "\"", content, end);
  return *this;
}

JsonWriter& JsonWriter::Text(std::string_view name, std::string_view content) {
  AppendAll(out_, NeedsComma(), "\"", name, "\":\"", content, "\"");
  return *this;
}

JsonWriter& JsonWriter::Members(Json object, std::initializer_list<std::string_view> names) {
  for (const Json member : object) {
    if (std::find(names.begin(), names.end(), member.name()) != names.end()) {
      Raw(member.name(), member.raw());
    }
  }
  return *this;
}

}  // namespace aurora::dialect
