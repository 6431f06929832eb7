// Reports as bytes between data planes. Source: proto/aurora/v1/capacity.proto. Thread: pure.
// Bounds: a report that would not fit into a frame lists fewer flows. Errors: nothing for bytes that are no report.
// Always: a decoded number is finite and within its range, and no id is 0.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "dataplane/routing/capacity/messages.h"

namespace aurora::capacity {

std::string EncodeReport(const Report& report);
std::optional<Report> DecodeReport(std::string_view bytes);

}  // namespace aurora::capacity
