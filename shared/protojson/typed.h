// Numbers as people and spreadsheets write them: "1,000", "0,15". Thread: stateless.
// Errors: a number that can mean two is refused with both. Nothing is guessed.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"

namespace aurora::protojson {

// A point or a comma before the last digits is a decimal one; both can also part thousands, and so can spaces, "_" and
// "'". "1.500" can be 1.5 or 1500.
absl::StatusOr<double> ReadNumber(std::string_view text);
absl::StatusOr<int64_t> ReadWhole(std::string_view text);

}  // namespace aurora::protojson
