// The usage in a stream of InvokeModel that is relayed undecoded, as on /p/.
// Thread: pure. Errors: a malformed chunk changes nothing.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataplane/http/payload/usage.h"

namespace aurora::clouds {

// Reads the payload of a frame of the type `chunk`. Returns the size of its output, as llm::EventFacts::quarters.
uint32_t MeterChunk(std::string_view payload, llm::UsageMeter& meter, model::TokenCounts& tokens);

}  // namespace aurora::clouds
