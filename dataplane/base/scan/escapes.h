// Thread: pure. Bounds: linear time.
#pragma once

#include <string_view>

namespace aurora::scan {

// Whether the start of a JSON string, from its opening quote on, has a \u escape of an ASCII character or is malformed.
// Otherwise each of its letters, digits and signs is written as itself.
bool MayHideAscii(std::string_view opened);

}  // namespace aurora::scan
