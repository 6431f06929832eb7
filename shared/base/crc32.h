// CRC-32 as in IEEE 802.3, computed by zlib. Thread: a pure function.
#pragma once

#include <cstdint>
#include <string_view>

namespace aurora {

uint32_t Crc32(std::string_view bytes);

}  // namespace aurora
