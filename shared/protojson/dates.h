// Dates as people write them: 2026-12-31, 31.12.2026, 12/31/2026. Thread: pure.
// Errors: a date that does not exist, and one that can be two ("03/04/2026"), which is refused with both.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "shared/protojson/protojson.h"

namespace aurora::protojson {

// The days since 1970-01-01. Nothing: the text is no date.
absl::StatusOr<std::optional<int64_t>> ReadDay(std::string_view text);

// An RFC 3339 time, or a date in UTC, for the field or parameter `name`. A date stands for the beginning of its day.
// Where `name` ends a period (expires_at, not_after, until) it stands for the end, so that the day itself counts.
absl::StatusOr<Time> ReadTime(std::string_view name, std::string_view text);

}  // namespace aurora::protojson
