// What a request needs of a model besides text, so that plans and rehearsals know which targets can take it.
// Thread: constants. Always: a bit keeps its meaning, because usage rows store it and nodes exchange it.
#pragma once

#include <cstdint>

namespace aurora {

inline constexpr uint8_t kHasImage = 1;
inline constexpr uint8_t kHasPdf = 2;
inline constexpr uint8_t kHasAudio = 4;
inline constexpr uint8_t kHasWebSearch = 8;
inline constexpr uint8_t kHasVideo = 16;  // Only routing uses it.

}  // namespace aurora
