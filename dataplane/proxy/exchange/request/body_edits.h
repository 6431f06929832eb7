// Applies a filter's edits (steps::Work::edits) to a request where it lies. A new body would cost two copies and a
// scan. Thread: pure. Bounds: each byte moves at most once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "dataplane/filter/step.h"

namespace aurora::exchange {

// Where a position that lies in no edit will be after them.
uint32_t PositionAfter(std::span<const steps::Edit> edits, uint32_t position);

// Requires: `bytes` has room for the result, and holds the text of no edit.
void EditInPlace(std::span<const steps::Edit> edits, char* bytes, size_t size);

// Makes the abridged form of a body (llm::RequestScan::abridged) serve searches of the `edited` one too.
void AddToAbridged(std::span<const steps::Edit> edits, std::string_view edited, std::string& abridged);

}  // namespace aurora::exchange
