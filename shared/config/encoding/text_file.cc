#include "shared/config/encoding/text_file.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "shared/base/status.h"
#include "shared/base/utf8.h"
#include "shared/config/toml_file.h"
#include "shared/config/value.h"

namespace aurora::config {
namespace {

void Append(uint32_t point, std::string& out) {
  if (point < 0x80) {
    out += static_cast<char>(point);
    return;
  }
  const int more = point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  constexpr uint8_t kFirst[] = {0, 0xc0, 0xe0, 0xf0};
  out += static_cast<char>(kFirst[more] | point >> (6 * more));
  for (int i = more - 1; i >= 0; --i) {
    out += static_cast<char>(0x80 | (point >> (6 * i) & 0x3f));
  }
}

absl::StatusOr<std::string> FromUtf16(std::string_view bytes, bool big_endian) {
  const auto unit = [&](size_t at) {
    const auto first = static_cast<uint8_t>(bytes[at]);
    const auto second = static_cast<uint8_t>(bytes[at + 1]);
    return static_cast<uint32_t>(big_endian ? first << 8 | second : second << 8 | first);
  };
  std::string out;
  for (size_t at = 0; at < bytes.size(); at += 2) {
    const bool pair = at + 1 < bytes.size() && (unit(at) & 0xfc00) == 0xd800;
    if (bytes.size() - at < (pair ? 4U : 2U) || (unit(at) & 0xfc00) == 0xdc00 ||
        (pair && (unit(at + 2) & 0xfc00) != 0xdc00)) {
      return InvalidArgument("the text begins as UTF-16 but is invalid at byte " + std::to_string(at) +
                             "; save the file as UTF-8");
    }
    Append(pair ? 0x10000 + ((unit(at) & 0x3ff) << 10) + (unit(at + 2) & 0x3ff) : unit(at), out);
    at += pair ? 2 : 0;
  }
  return out;
}

// Some characters mean something to a parser, such as its end, and none of them belongs into a text.
bool IsControl(char c) {
  return static_cast<uint8_t>(c) < 0x20 && c != '\t' && c != '\n' && c != '\r';
}

absl::StatusOr<std::string> Checked(std::string_view text) {
  for (size_t at = 0; at < text.size();) {
    const size_t size = IsControl(text[at]) ? 0 : Utf8SequenceLength(text.substr(at));
    if (size == 0) {
      const auto line = std::count(text.begin(), text.begin() + static_cast<std::ptrdiff_t>(at), '\n') + 1;
      return InvalidArgument(
          "line " + std::to_string(line) + ": " +
          (IsControl(text[at]) ? "has a control character" : "a character is not UTF-8; save the file as UTF-8"));
    }
    at += size;
  }
  return std::string(text);
}

}  // namespace

absl::StatusOr<std::string> ToUtf8(std::string_view bytes) {
  if (bytes.starts_with("\xef\xbb\xbf")) {
    return Checked(bytes.substr(3));
  }
  if (bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff")) {
    AURORA_ASSIGN_OR_RETURN(const std::string text, FromUtf16(bytes.substr(2), bytes[0] == '\xfe'));
    return Checked(text);
  }
  // Without a mark, the zero beside the first letter tells it.
  if (bytes.size() > 1 && (bytes[0] == '\0') != (bytes[1] == '\0')) {
    AURORA_ASSIGN_OR_RETURN(const std::string text, FromUtf16(bytes, bytes[0] == '\0'));
    return Checked(text);
  }
  return Checked(bytes);
}

absl::StatusOr<std::string> ReadSecret(const std::string& path, size_t max_bytes) {
  AURORA_ASSIGN_OR_RETURN(const std::string bytes, ReadFile(path, max_bytes));
  AURORA_ASSIGN_OR_RETURN(const std::string text, ToUtf8(bytes));
  return std::string(Trim(text));
}

}  // namespace aurora::config
