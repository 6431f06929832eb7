// Finds out whether a response was truncated or refused, without parsing it.
// Source: the reasons of dataplane/translate/ir/stop_reason.h. Thread: pure. Bounds: one vectorized search.
// Always: a model's text is never taken for a reason, because the quotes in it are escaped.
#pragma once

#include <cstddef>
#include <string_view>

#include "dataplane/base/types/usage_record.h"

namespace aurora::exchange {

// A reason with its name is shorter, so a caller with parts of a document must repeat so many bytes.
inline constexpr size_t kStopBytesMax = 96;

// `json`: a response, an event, or any part of them.
model::Stopped FindStop(std::string_view json);

}  // namespace aurora::exchange
