// Inflater: decompresses a body that arrives in parts. Source: gzip and zlib (RFC 1950, RFC 1952) through zlib.
// Thread: pure. Bounds: the output never exceeds the room that the caller gives.
// Errors: InvalidArgument for malformed input.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "shared/base/status.h"

namespace aurora::http {

// Unpacks a body that arrives in parts. It holds about 40 KiB until it is destroyed.
class Inflater {
 public:
  // Some servers send "deflate" without its zlib header (RFC 9110, 8.4.1.2), which only that `encoding` allows.
  explicit Inflater(std::string_view encoding = "");
  ~Inflater();
  Inflater(const Inflater&) = delete;
  Inflater& operator=(const Inflater&) = delete;

  // Whether a body with this Content-Encoding can be unpacked.
  static bool Knows(std::string_view encoding);

  // Unpacks bytes from the front of `in` into `room`, removes them from `in`, and returns how many bytes it has
  // written. If they do not fill `room`, all of `in` was read.
  absl::StatusOr<size_t> Next(std::string_view& in, std::span<char> room);
  // False: the input so far ends inside a member.
  bool between_members() const;
  // How many bytes Next has written so far.
  uint64_t bytes_written() const { return bytes_written_; }

 private:
  struct Stream;
  std::unique_ptr<Stream> stream_;
  uint64_t bytes_written_ = 0;
};

}  // namespace aurora::http
