// Counts the stored secrets that a rotation of the encryption key has not reached yet. Thread: pure.
#pragma once

#include <cstddef>
#include <string_view>

namespace aurora::snapshot {

// The secrets in a row of `kind` that were encrypted with another key than `key32`, also if the row is disabled.
size_t CountSealedWithOther(std::string_view kind, std::string_view spec, std::string_view key32);

}  // namespace aurora::snapshot
