// protojson: converts policy messages to and from the JSON of the admin API (docs/reference/admin-api.md). It differs
// from protobuf's own mapping.
// To JSON:
// - Names are those of the proto fields. Primitives and empty arrays are always present. Integers are JSON numbers.
// - Enums are lower-case names without their prefix: PROVIDER_TYPE_OPENAI -> "openai", ..._UNSPECIFIED -> "".
// - bytes are base64; a Timestamp is RFC 3339 UTC or null; a StringList is an array or null; an unset message is null;
//   a JsonObject is that object; a SecretText is a string; an unset `optional` field is left out.
// - A number of policy that is not set is null (zeros.h).
// - A oneof is one member under the oneof's name, or null. The string "type" beside it names the field that is set.
// From JSON:
// - Unknown fields, duplicate keys, wrong types, numbers out of range and text that is not UTF-8 are refused.
//   InvalidArgument names the path ("rate_limits.tokens_per_day") and, for an unknown field, the nearest known one.
// - null clears a field.
// - Words, numbers and times may be texts as people type them (typed.h, dates.h), and names of enums in any case.
// Thread: stateless. Bounds: Limits; beyond them InvalidArgument.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "absl/status/statusor.h"

namespace google::protobuf {
class Message;
}

namespace aurora::protojson {

struct Limits {
  size_t max_bytes = 1 << 20;
  int max_depth = 32;
};

nlohmann::ordered_json ToJson(const google::protobuf::Message& message);
// The same without what has its default value: such a JSON reads back as the same message.
nlohmann::ordered_json ToShortJson(const google::protobuf::Message& message);
// indent < 0: one line.
std::string ToJsonText(const google::protobuf::Message& message, int indent = -1);

// Clears and fills `out`. Returns the top-level fields that the text contains, in order (for PATCH).
absl::StatusOr<std::vector<std::string>> FromJsonText(std::string_view json,
                                                      google::protobuf::Message* out,
                                                      const Limits& limits = {});
// The same for a parsed object; `path` is put before names in messages.
absl::StatusOr<std::vector<std::string>> FromJson(const nlohmann::ordered_json& json,
                                                  google::protobuf::Message* out,
                                                  std::string_view path = "");

// Parses text within the limits and refuses duplicate keys.
absl::StatusOr<nlohmann::ordered_json> Parse(std::string_view json, const Limits& limits = {});

// RFC 3339 UTC, "2026-07-28T10:00:00Z"; a fraction (3, 6 or 9 digits) only if it is not zero.
std::string FormatTime(int64_t seconds, int32_t nanos);
struct Time {
  int64_t seconds = 0;
  int32_t nanos = 0;
};
// Accepts any offset and converts to UTC.
absl::StatusOr<Time> ParseTime(std::string_view text);

}  // namespace aurora::protojson
