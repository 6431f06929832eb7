// Finds out whether a request carries images, PDF documents, audio or video, without parsing it.
// Source: the requests of all protocols. Thread: pure. Bounds: two passes for each function, no allocation.
#pragma once

#include <cstdint>
#include <string_view>

namespace aurora::llm {

// Returns kHasImage and kHasPdf. `request` is JSON, or RequestScan::abridged. Text that only mentions
// them does not count.
uint8_t MediaIn(std::string_view request);
// The same for kHasAudio and kHasVideo.
uint8_t RecordingsIn(std::string_view request);

}  // namespace aurora::llm
