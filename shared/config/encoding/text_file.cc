#include "shared/config/encoding/text_file.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <locale>

#include "shared/base/status.h"
#include "shared/base/utf8.h"
#include "shared/config/toml_file.h"
#include "shared/config/value.h"

namespace aurora::config {
namespace {

// iconv would load its converter for UTF-16 from a file, which a static program cannot rely on.
absl::StatusOr<std::string> FromUtf16(std::string_view bytes, bool big_endian) {
  std::u16string units(bytes.size() / 2, u'\0');
  std::memcpy(units.data(), bytes.data(), 2 * units.size());
  if (big_endian != (std::endian::native == std::endian::big)) {
    std::ranges::transform(units, units.begin(), std::byteswap<char16_t>);
  }

  const auto& converter = std::use_facet<std::codecvt<char16_t, char8_t, std::mbstate_t>>(std::locale::classic());
  std::u8string out(3 * units.size(), u8'\0');
  std::mbstate_t state{};
  const char16_t* read = units.data();
  char8_t* written = out.data();
  converter.out(state, read, read + units.size(), read, written, written + out.size(), written);
  if (const auto valid_bytes = 2 * static_cast<size_t>(read - units.data()); valid_bytes < bytes.size()) {
    return InvalidArgument("the text begins as UTF-16 but is invalid at byte " + std::to_string(valid_bytes) +
                           "; save the file as UTF-8");
  }
  return std::string(out.data(), written);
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
  return Checked(bytes);
}

absl::StatusOr<std::string> ReadSecret(const std::string& path, size_t max_bytes) {
  AURORA_ASSIGN_OR_RETURN(const std::string bytes, ReadFile(path, max_bytes));
  AURORA_ASSIGN_OR_RETURN(const std::string text, ToUtf8(bytes));
  return std::string(Trim(text));
}

}  // namespace aurora::config
