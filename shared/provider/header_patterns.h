// The entries of a provider's forward_headers: the name of a header, or its beginning followed by '*'.
// Source: docs/reference/api.md#forwarded-headers. Thread: pure.
#pragma once

#include <string_view>

namespace aurora::provider {

// Returns the end of a sentence that says why the pattern is not allowed, or "".
std::string_view CheckHeaderPattern(std::string_view pattern);

}  // namespace aurora::provider
