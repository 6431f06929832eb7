// Decompress: decompresses a body in memory and hands the output on in parts, so that it can be measured without being
// stored. Source: RFC 1950, RFC 1952, RFC 8878. Thread: pure. Memory: 64 KiB, and the window of a zstd frame.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"

namespace aurora::http {

enum class Compression : uint8_t { kGzip, kZstd };  // kGzip includes zlib

enum class Decompressed : uint8_t { kComplete, kStopped, kMalformed };

// `take` returns false to stop. It is called at least once for each 64 KiB of input, perhaps with an empty part.
Decompressed Decompress(Compression compression, std::string_view input,
                        absl::FunctionRef<bool(std::string_view)> take);

}  // namespace aurora::http
