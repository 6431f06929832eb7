// The layers around messages in a datagram or a stream: compound, compression, CRC, label. Source: hashicorp/memberlist
// net.go, util.go, label.go. Thread: stateless. Bounds: limits.h. Errors: InvalidArgument says what is wrong;
// ResourceExhausted if a bound is exceeded.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "controlplane/gossip/wire/msgpack.h"

namespace aurora::gossipwire {

// 7 | count | count lengths (u16 BE) | parts. The caller passes at most 255 parts of at most 65535 bytes (checked).
std::string MakeCompound(std::span<const std::string> parts);
struct Compound {
  std::vector<std::string_view> parts;  // views into the input
  size_t truncated = 0;                 // parts that were announced but are missing or incomplete
};
// `body` begins after the type byte.
absl::StatusOr<Compound> SplitCompound(std::string_view body);

// 9 | {Algo: 0, Buf: LZW}.
std::string Compress(std::string_view plain);
// `map` begins after the type byte. kMore: a stream has not received all of it yet. *packed points into `map`.
MapResult ReadCompressed(std::string_view map, std::string_view* packed);
absl::StatusOr<std::string> Decompress(std::string_view map, size_t limit);

// 12 | CRC (u32 BE) | bytes.
std::string AddCrc(std::string_view bytes);

// 244 | length | label; nothing for an empty label.
std::string LabelHeader(std::string_view label);
// A label has 0 to 255 bytes, which is what the header can hold.
absl::Status CheckLabel(std::string_view label);

}  // namespace aurora::gossipwire
