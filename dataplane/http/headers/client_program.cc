#include "dataplane/http/headers/client_program.h"

#include <algorithm>
#include <cstddef>

namespace aurora::heads {
namespace {

constexpr size_t kProgramBytesMax = 48;

size_t LengthOfFirstWord(std::string_view text) {
  const auto ends_word = [](unsigned char c) { return c <= ' ' || c > '~' || c == '(' || c == ';' || c == ','; };
  return static_cast<size_t>(std::ranges::find_if(text, ends_word) - text.begin());
}

}  // namespace

std::string_view ClientProgram(std::string_view user_agent) {
  user_agent = user_agent.substr(0, kProgramBytesMax);
  size_t length = LengthOfFirstWord(user_agent);

  // The vendors' SDKs put their language where the version belongs, and the version after it.
  const std::string_view rest = user_agent.substr(length);
  if (rest.size() > 1 && rest[0] == ' ' && rest[1] >= '0' && rest[1] <= '9') {
    length += 1 + LengthOfFirstWord(rest.substr(1));
  }
  return user_agent.substr(0, length);
}

}  // namespace aurora::heads
