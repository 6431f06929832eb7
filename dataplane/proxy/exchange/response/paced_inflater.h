// PacedInflater: decompresses a response in portions, because one read can expand to 64 MB.
// Thread: one loop. Pure. Memory: while it is paused, it keeps the compressed bytes that it is given.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/base/memory/arena.h"
#include "shared/http/inflate.h"

namespace aurora::exchange {

class PacedInflater {
 public:
  // A portion takes about a millisecond. It counts both input and output.
  static constexpr size_t kPortionBytes = size_t{256} << 10;

  explicit PacedInflater(std::string_view encoding) : inflater_(encoding) {}

  // Takes input from `bytes`, and returns the next output. "": it needs more input, or is paused. Absent: the input is
  // malformed.
  std::optional<std::string_view> Next(std::string_view& bytes, memory::Arena& arena) {
    constexpr size_t kRoomBytes = size_t{16} << 10;
    if (paused()) {
      kept_ += std::exchange(bytes, {});
      return "";
    }

    char* const room = arena.Allocate(kRoomBytes);
    const size_t offered = bytes.size();
    const absl::StatusOr<size_t> written = inflater_.Next(bytes, {room, kRoomBytes});
    if (!written.ok()) {
      return std::nullopt;
    }
    arena.ShrinkTo(room + *written);
    portion_ += *written + offered - bytes.size();
    return std::string_view(room, *written);
  }

  bool paused() const { return portion_ >= kPortionBytes; }
  // Begins the next portion. Returns the kept input, which must be passed to Next again.
  std::string Resume() {
    portion_ = 0;
    return std::exchange(kept_, {});
  }
  bool between_members() const { return inflater_.between_members(); }

 private:
  http::Inflater inflater_;
  std::string kept_;
  size_t portion_ = 0;
};

}  // namespace aurora::exchange
