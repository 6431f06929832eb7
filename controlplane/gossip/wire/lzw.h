// LZW as in Go's compress/lzw: least significant bit first, 8-bit literals, codes of 9 to 12 bits. Source: Go's
// encoder; this one writes the same bytes. Thread: stateless.
// Bounds: decoding returns at most `limit` bytes and needs 64 KiB for its table; the output buffer may take twice
// `limit` while it grows.
// Errors: InvalidArgument for an undefined code or a missing end; ResourceExhausted above the limit. Bytes after the
// end code are ignored, as in Go.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace aurora::gossipwire {

std::string LzwEncode(std::string_view plain);
absl::StatusOr<std::string> LzwDecode(std::string_view packed, size_t limit);

}  // namespace aurora::gossipwire
