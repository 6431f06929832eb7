// Prompt-cache marks: Anthropic's cache_control, which is cachePoint on Bedrock.
// Source: https://docs.anthropic.com/en/docs/build-with-claude/prompt-caching. Thread: pure.
#pragma once

#include <string_view>

#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/models.h"

namespace aurora::dialect {

inline constexpr std::string_view kCacheMark = R"({"type":"ephemeral"})";
inline constexpr std::string_view kHourCacheMark = R"({"type":"ephemeral","ttl":"1h"})";

// The mark of a block, message or tool; "" = it has none.
std::string_view CacheMarkOf(Json holder);
bool LastsAnHour(std::string_view mark);

// Places automatic marks, and removes those that the model does not take. Afterwards there are at most four, and none
// is on empty text, on thinking or inside a tool result.
void AdaptCacheMarks(Request& request, Protocol to, const Capabilities& capabilities, Losses& losses);

}  // namespace aurora::dialect
