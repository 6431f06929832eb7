// ConversationOf: a number that all requests of a conversation share, so that they can reach the account that holds
// their prompt cache. It follows from the texts of the first message that is not the system's, because system texts,
// tools and marks of caches may change from turn to turn.
// Source: the bodies of OpenAI's, Anthropic's, Google's, Amazon's and Cohere's clients. Thread: pure.
// Bounds: reads kConversationTextMax bytes of texts, and skips what stands before them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace aurora::llm {

// Providers cache no prompt below 1024 tokens, and these are hardly shorter than 3 bytes each.
inline constexpr size_t kCachedBytesMin = 3072;
inline constexpr size_t kConversationTextMax = 4096;

// 0: the body has no messages, or it is shorter than kCachedBytesMin and neither has nor may get reasoning that only
// one account can decrypt.
// Requires: a valid JSON object, with kJsonPadding readable bytes after it.
uint64_t ConversationOf(std::string_view body);
// The same however short it is. Self-hosted servers cache prompts of any length.
uint64_t AnyConversationOf(std::string_view body);

}  // namespace aurora::llm
