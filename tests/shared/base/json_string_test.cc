#include "shared/base/json_string.h"

#include <string>

#include "tests/support/test.h"

namespace aurora {
namespace {

std::string Escaped(std::string_view text, JsonNewline newline = JsonNewline::kShort) {
  std::string out;
  EscapeJson(text, newline, [&out](std::string_view part) { out += part; });
  return out;
}

TEST_CASE("a JSON string escapes quotes, backslashes and control characters") {
  CHECK(Escaped("").empty());
  CHECK(Escaped(R"(a"b\c/)") == R"(a\"b\\c/)");
  CHECK(Escaped(std::string_view("\0\t\r\x1f", 4)) == R"(\u0000\u0009\u000d\u001f)");
  CHECK(Escaped("a\nb", JsonNewline::kShort) == R"(a\nb)");
  CHECK(Escaped("a\nb", JsonNewline::kUnicode) == R"(a\u000ab)");
}

TEST_CASE("a byte is escaped the same way at every position of a long JSON string") {
  constexpr size_t kLength = 40;  // two vector blocks and a tail
  for (int byte = 0; byte < 256; ++byte) {
    const std::string one(1, static_cast<char>(byte));
    const std::string escaped = Escaped(one);
    REQUIRE((escaped != one) == (byte < 0x20 || byte == '"' || byte == '\\'));
    for (size_t at = 0; at < kLength; ++at) {
      const std::string plain(kLength, 'x');
      REQUIRE(Escaped(std::string(plain).replace(at, 1, one)) == std::string(plain).replace(at, 1, escaped));
    }
  }
}

}  // namespace
}  // namespace aurora
