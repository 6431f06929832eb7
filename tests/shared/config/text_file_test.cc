// Files as people save them.
#include "shared/config/encoding/text_file.h"

#include "tests/support/test.h"

namespace aurora::config {
namespace {

std::string Utf16(std::u16string_view text, bool big_endian) {
  std::string bytes;
  for (const char16_t c : text) {
    const auto low = static_cast<char>(c & 0xff);
    const auto high = static_cast<char>(c >> 8);
    bytes += big_endian ? high : low;
    bytes += big_endian ? low : high;
  }
  return bytes;
}

}  // namespace

TEST_CASE("a text is the same in every encoding that editors write") {
  const std::string text = "{\"a\": \"\xc3\xa9 \xe2\x82\xac \xf0\x9f\x98\x80\"}\r\n";
  const std::u16string wide = u"{\"a\": \"\u00e9 \u20ac \U0001F600\"}\r\n";
  CHECK(*ToUtf8(text) == text);
  CHECK(*ToUtf8("\xef\xbb\xbf" + text) == text);
  for (const bool big_endian : {false, true}) {
    CHECK(*ToUtf8(Utf16(u"\uFEFF" + wide, big_endian)) == text);
    CHECK_FALSE(ToUtf8(Utf16(wide, big_endian)).ok());  // Without a byte order mark, it is read as UTF-8.
  }
  CHECK(ToUtf8("")->empty());
}

TEST_CASE("a text in another encoding is refused with its line") {
  for (const char* mark : {"", "\xef\xbb\xbf"}) {
    const auto text = ToUtf8(std::string(mark) + "name: a\ndescription: Caf\xe9\n");  // as Windows-1252 has it
    REQUIRE_FALSE(text.ok());
    CHECK(text.status().message() == "line 2: a character is not UTF-8; save the file as UTF-8");
  }
}

TEST_CASE("a control character is refused with its line") {
  CHECK(ToUtf8("a\tb\r\n").ok());
  CHECK(ToUtf8("a\nb\x04").status().message() == "line 2: has a control character");
  CHECK_FALSE(ToUtf8(Utf16(u"\uFEFFa\x04", false)).ok());
}

TEST_CASE("UTF-16 that is cut or malformed is refused with the place") {
  const std::string good = Utf16(u"\uFEFFab\U0001F600", false);
  for (const std::string& bad : {good.substr(0, 5), good.substr(0, good.size() - 2),
                                 Utf16(std::u16string(u"\uFEFFa") + char16_t{0xdc00}, true)}) {
    const auto text = ToUtf8(bad);
    REQUIRE_FALSE(text.ok());
    CHECK(text.status().message().find("save the file as UTF-8") != std::string_view::npos);
  }
}

}  // namespace aurora::config
