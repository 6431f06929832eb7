#include "shared/http/decompress.h"

#include <array>
#include <memory>

#include <zstd.h>

#include "shared/base/check.h"
#include "shared/http/inflate.h"

namespace aurora::http {
namespace {

constexpr size_t kPartBytes = size_t{64} << 10;
using PartBuffer = std::array<char, kPartBytes>;
using TakePart = absl::FunctionRef<bool(std::string_view)>;

Decompressed DecompressGzip(std::string_view input, PartBuffer& part, TakePart take) {
  Inflater inflater;
  size_t size = 0;
  do {
    std::string_view in = input.substr(0, kPartBytes);
    const size_t offered = in.size();
    const absl::StatusOr<size_t> written = inflater.Next(in, part);
    if (!written.ok()) {
      return Decompressed::kMalformed;
    }
    input.remove_prefix(offered - in.size());
    size = *written;
    if (!take({part.data(), size})) {
      return Decompressed::kStopped;
    }
  } while (!input.empty() || size == part.size());
  return inflater.between_members() ? Decompressed::kComplete : Decompressed::kMalformed;
}

Decompressed DecompressZstd(std::string_view input, PartBuffer& part, TakePart take) {
  const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(ZSTD_createDCtx(), ZSTD_freeDCtx);
  AURORA_CHECK(context != nullptr);
  size_t missing = 1;  // 0: a frame has ended
  while (!input.empty() || missing != 0) {
    ZSTD_inBuffer in{input.data(), input.substr(0, kPartBytes).size(), 0};
    ZSTD_outBuffer out{part.data(), part.size(), 0};
    missing = ZSTD_decompressStream(context.get(), &out, &in);
    input.remove_prefix(in.pos);
    if (ZSTD_isError(missing) != 0) {
      return Decompressed::kMalformed;
    }
    if (!take({part.data(), out.pos})) {
      return Decompressed::kStopped;
    }
    if (missing != 0 && input.empty() && out.pos < out.size) {
      return Decompressed::kMalformed;
    }
  }
  return Decompressed::kComplete;
}

}  // namespace

Decompressed Decompress(Compression compression, std::string_view input, TakePart take) {
  if (input.empty()) {
    return Decompressed::kMalformed;
  }
  PartBuffer part;
  return compression == Compression::kZstd ? DecompressZstd(input, part, take) : DecompressGzip(input, part, take);
}

}  // namespace aurora::http
