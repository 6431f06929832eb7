// Estimates of tokens, for requests that have not ended and for responses that reported no usage.
// Source: the bodies and events of all protocols; about four bytes of English make a token. Thread: pure.
// Bounds: one pass, no allocation. Units: quarters of a token, which are bytes of ASCII text.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace aurora::llm {

inline constexpr uint64_t kQuartersPerToken = 4;

// The size of a JSON request, in which images, audio and documents in base64 count as media and not as text. It looks
// at a few bytes in every 4 KiB, so a smaller file counts as text.
uint64_t PromptQuarters(std::string_view body);
// The size of one image, recording or document.
uint64_t MediaQuarters(uint64_t bytes);

// Whether the byte at `quote` opens the string of a member that holds text, reasoning or tool arguments.
bool OpensOutput(std::string_view event, size_t quote);
// The text, reasoning and tool arguments in one event of a stream; at least a token if it has any.
uint64_t EventQuarters(std::string_view event);

}  // namespace aurora::llm
