// ConversationOf: a number that all requests of a conversation share, so that they can reach the account that holds
// their prompt cache. It follows from the texts with which the user has opened the conversation, because system texts,
// tools and marks of caches may change from turn to turn.
// Source: the bodies of OpenAI's, Anthropic's, Google's, Amazon's and Cohere's clients. Thread: pure.
// Bounds: reads kConversationTextMax bytes of texts, and skips what stands before them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "dataplane/base/types/usage_record.h"
#include "dataplane/http/payload/json_scan.h"

namespace aurora::llm {

// Providers cache no prompt below 1024 tokens, and these are hardly shorter than 3 bytes each.
inline constexpr size_t kCachedBytesMin = 3072;
// Agents put a project's instructions, which all its conversations share, before the user's first words.
inline constexpr size_t kConversationTextMax = 65536;

// 0: the body has no messages, or it is shorter than kCachedBytesMin and neither has nor may get reasoning that only
// one account can decrypt.
// Requires: a valid JSON object, with kJsonPadding readable bytes after it.
// `person` and `session` tell conversations apart that begin alike.
uint64_t ConversationOf(std::string_view body, std::string_view person = {}, std::string_view session = {});
// For self-hosted servers, which cache prompts of any length. Conversations with a common preamble share the number.
uint64_t AnyConversationOf(std::string_view body);

// Returns hashes by which a report finds the turns of a conversation, and what has changed between them. Without `key`,
// they cannot confirm a guess at a text. At most kHashedBytesMax of each part count.
inline constexpr size_t kHashedBytesMax = size_t{1} << 20;
model::PromptHashes HashPrompt(std::string_view body, const PromptParts& parts, uint64_t key);

}  // namespace aurora::llm
