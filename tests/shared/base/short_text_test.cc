#include "shared/base/short_text.h"

#include <string>

#include "tests/support/test.h"

namespace aurora {

TEST_CASE("short texts of every size are compared in all their bytes, and copied without a byte more") {
  for (std::string text; text.size() < 70; text += static_cast<char>('0' + text.size())) {
    std::string copy(text.size() + 2, '#');
    REQUIRE(CopyShort(text, &copy[1]) == &copy.back());
    REQUIRE(copy == '#' + text + '#');
    REQUIRE(EqualShort(text, std::string(text)));
    REQUIRE_FALSE(EqualShort(text + '#', text));
    for (size_t at = 0; at < text.size(); ++at) {
      REQUIRE_FALSE(EqualShort(text, std::string(text).replace(at, 1, "#")));
    }
  }
}

}  // namespace aurora
