#include "shared/http/inflate.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include <zlib.h>

#include "shared/base/check.h"
#include "shared/http/message.h"

namespace aurora::http {
namespace {

constexpr int kAutoDetect = 15 + 32;  // largest window, gzip or zlib header
constexpr int kRaw = -15;

// As the start of a raw stream, these would be a reserved block type, or padding that is not zero.
bool BeginsHeader(char first) { return first == '\x1f' || (first & 0x0f) == Z_DEFLATED; }

}  // namespace

struct Inflater::Stream {
  z_stream z{};
  bool begun = false;  // inside a member
  bool may_be_raw = false;
};

Inflater::Inflater(std::string_view encoding) : stream_(std::make_unique<Stream>()) {
  stream_->may_be_raw = EqualsIgnoreCase(encoding, "deflate");
  AURORA_CHECK(inflateInit2(&stream_->z, kAutoDetect) == Z_OK);
}

Inflater::~Inflater() { inflateEnd(&stream_->z); }

bool Inflater::between_members() const { return !stream_->begun; }

bool Inflater::Knows(std::string_view encoding) {
  return EqualsIgnoreCase(encoding, "gzip") || EqualsIgnoreCase(encoding, "x-gzip") ||
         EqualsIgnoreCase(encoding, "deflate");
}

absl::StatusOr<size_t> Inflater::Next(std::string_view& in, std::span<char> room) {
  z_stream& z = stream_->z;
  if (!in.empty() && std::exchange(stream_->may_be_raw, false) && !BeginsHeader(in.front())) {
    AURORA_CHECK(inflateReset2(&z, kRaw) == Z_OK);
  }
  z.next_out = reinterpret_cast<Bytef*>(room.data());
  z.avail_out = static_cast<uInt>(std::min<size_t>(room.size(), std::numeric_limits<uInt>::max()));
  const uInt room_size = z.avail_out;
  while (z.avail_out > 0 && (!in.empty() || stream_->begun)) {
    const auto size = static_cast<uInt>(std::min<size_t>(in.size(), std::numeric_limits<uInt>::max()));
    z.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(in.data()));
    z.avail_in = size;
    const int rc = inflate(&z, Z_NO_FLUSH);
    in.remove_prefix(size - z.avail_in);
    stream_->begun = rc != Z_STREAM_END;
    if (rc == Z_BUF_ERROR) {  // it needs more input
      break;
    }
    if (rc == Z_STREAM_END ? inflateReset(&z) != Z_OK : rc != Z_OK) {
      return InvalidArgument("compressed body is malformed");
    }
  }
  bytes_written_ += room_size - z.avail_out;
  return room_size - z.avail_out;
}

}  // namespace aurora::http
