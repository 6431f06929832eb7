// Hints about providers, as frames between data planes. Source: proto/aurora/v1/limits.proto. Thread: pure.
// Errors: nothing for bytes that are another frame or none.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "dataplane/routing/health/hint.h"

namespace aurora::limits {

std::string EncodeHint(const health::Hint& hint);
std::optional<health::Hint> DecodeHint(std::string_view bytes);

// The same for the bytes of a capacity::Report.
std::string WrapReport(std::string report);
std::optional<std::string> UnwrapReport(std::string_view bytes);

}  // namespace aurora::limits
