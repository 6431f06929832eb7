// Playback: the bytes that a server sends for one request, with their timing and their ending. Thread: pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "shared/base/rng.h"
#include "tests/sim/connection/history.h"

namespace aurora::connsim {

struct Playback {
  enum class Ending : uint8_t { kKeepOpen, kClose, kReset };
  struct Piece {
    Duration delay;  // after the previous one
    std::string bytes;
  };
  std::vector<Piece> pieces;
  Ending ending = Ending::kKeepOpen;
};

Playback PlainResponse(int status, std::string_view body, Duration delay = {},
                       std::string_view headers = "Content-Type: application/json\r\n");
// Follows the attempt's script, and notes the sizes of the response in it. `target`: of the request line.
Playback PlayAttempt(Attempt& attempt, std::string_view target, std::string_view call_id, Rng& rng);

}  // namespace aurora::connsim
