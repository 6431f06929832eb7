// Tells a document that exceeds a limit of JsonTree from one that is not JSON. Thread: pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace aurora::dialect {

enum class JsonLimit : uint8_t { kNone, kDepth, kValues };

// The limit at which parsing stops. It parses the text again, so call it only after JsonTree::Parse has failed.
JsonLimit ExceededJsonLimit(std::string_view text);

}  // namespace aurora::dialect
