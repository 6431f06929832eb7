// http::Decompress into one string. ResourceExhausted: it exceeds `bytes_max`. InvalidArgument: it is malformed.
#pragma once

#include <string>
#include <string_view>

#include "shared/base/status.h"
#include "shared/http/decompress.h"

namespace aurora::testing {

inline absl::StatusOr<std::string> Inflate(std::string_view input, size_t bytes_max,
                                           http::Compression compression = http::Compression::kGzip) {
  std::string out;
  const http::Decompressed result =
      http::Decompress(compression, input, [&](std::string_view part) { return out.append(part).size() <= bytes_max; });
  if (result == http::Decompressed::kComplete) {
    return out;
  }
  return result == http::Decompressed::kStopped ? ResourceExhausted("too large") : InvalidArgument("malformed");
}

inline absl::StatusOr<std::string> InflateZstd(std::string_view input, size_t bytes_max) {
  return Inflate(input, bytes_max, http::Compression::kZstd);
}

}  // namespace aurora::testing
