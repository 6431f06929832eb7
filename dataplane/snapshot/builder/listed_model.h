// Reads what an entry in a provider's list of models says besides the name.
// Source: the SDKs of OpenAI, Anthropic and Mistral; vLLM, SGLang, llama.cpp, Groq and OpenRouter. Thread: pure.
// Errors: none; a member of an unexpected type counts as missing.
#pragma once

#include <cstdint>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "dataplane/snapshot/builder/builder.h"

namespace aurora::snapshot {

void ReadListedModel(const nlohmann::json& entry, DiscoveredModel& model);

const nlohmann::json& MemberOrNull(const nlohmann::json& object, std::string_view name);
// Returns 0 unless the member is a plausible number of tokens.
int64_t TokensIn(const nlohmann::json& object, std::string_view name);

}  // namespace aurora::snapshot
