// Frames between data planes, as bytes. Source: proto/aurora/v1/limits.proto. Thread: pure.
// Bounds: kFrameEntriesMax entries. Errors: false for bytes that are no frame; the keeper checks the values.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/limits/ledger/types.h"

namespace aurora::limits {

std::string Encode(const quota::Head& head, std::span<const quota::Entry> entries);
bool Decode(std::string_view bytes, quota::Head& head, std::vector<quota::Entry>& entries);

}  // namespace aurora::limits
