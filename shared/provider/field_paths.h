// The paths in a target's `drop_fields`, such as "tools.function.strict".
// Source: docs/reference/routing.md#dropped-fields. Thread: pure.
#pragma once

#include <string>
#include <string_view>

namespace aurora::provider {

// Removes the first step from the path and returns its name, which is without a final "[*]".
std::string_view TakeFieldName(std::string_view& path);

// Returns why a target cannot drop this path, with what is allowed; "": it can.
std::string CheckDroppedField(std::string_view path);

}  // namespace aurora::provider
