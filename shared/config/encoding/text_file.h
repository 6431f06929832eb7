// The text of a file as people save it. Its encoding is what its byte order mark says, or else UTF-8.
// Other encodings, such as Windows-1252, are refused: a guess could change a name.
// Thread: stateless. Errors: InvalidArgument says where the text is neither UTF-8 nor UTF-16.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace aurora::config {

absl::StatusOr<std::string> ToUtf8(std::string_view bytes);

// The secret in a file, without the spaces and line ends around it. No error repeats a part of it.
absl::StatusOr<std::string> ReadSecret(const std::string& path, size_t max_bytes);

}  // namespace aurora::config
