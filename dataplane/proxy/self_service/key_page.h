// The page at /key, which shows GET /v1/key, /v1/key/usage and /v1/models for a key that the user pastes.
// Thread: any. Always: the page loads nothing else, and keeps the key only in its input field.
#pragma once

#include <string_view>

namespace aurora::exchange {

std::string_view KeyPage();
// Its header lines, with a Content-Security-Policy.
std::string_view KeyPageHeaders();

}  // namespace aurora::exchange
