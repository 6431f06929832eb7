// Changes one setting in the text of a file, and keeps the others, comments, a byte order mark and the line ends.
// A value is a literal of the file's format. Thread: pure. Bounds: linear in the text.
// Errors: InvalidArgument names the line, and the text is unchanged.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace aurora::client {

using Literal = std::optional<std::string>;  // absent: there is no such setting

// Returns the earlier value. `path`: plain names, joined by dots. The format follows from the end of `file`: .json,
// .jsonc, .toml or .env. Any other file is one value. A table or object that loses its last setting is removed.
absl::StatusOr<Literal> ExchangeSetting(std::string_view file, std::string& text, std::string_view path,
                                        const Literal& value);

}  // namespace aurora::client
