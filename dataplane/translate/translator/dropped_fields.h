// Removes the members that an alias's target names in `drop_fields`.
// Source: docs/reference/routing.md#dropped-fields. Thread: pure. Bounds: linear in the body, times the paths.
// Errors: none; a body that is no JSON object stays as it is.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "dataplane/translate/ir/losses.h"

namespace aurora::dialect {

// A quick search of a body, or of llm::RequestScan::abridged. False: it has none of the members.
bool MayHaveFields(std::string_view body, std::span<const std::string> paths);

// Lists the paths that it has found in `losses`. Absent: the body has none of them.
std::optional<std::string> WithoutFields(std::string_view body, std::span<const std::string> paths, Losses& losses);

}  // namespace aurora::dialect
