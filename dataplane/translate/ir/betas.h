// The values of the header anthropic-beta that the clouds accept. They reject a request with any other, so those are
// listed as dropped. Source: the guides of Amazon and Anthropic, and LiteLLM's table of betas. Thread: pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "dataplane/translate/ir/losses.h"

namespace aurora::dialect {

std::vector<std::string_view> BedrockBetas(std::string_view header, Losses& losses);

// The new value of the header. It keeps a beta that is not known here, because the body keeps its fields too.
std::string VertexBetas(std::string_view header, Losses& losses);

}  // namespace aurora::dialect
