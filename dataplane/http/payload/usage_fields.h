// The names under which providers report tokens, and what each name counts. The names alone say what a number means,
// and not the type of the provider, because any base URL may lead to another gateway or to a compatible server.
// To read another field, add a row to kUsageNames.
// Thread: constant data. Errors: UsageFieldOf() is kNone for a name that is not in the table.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <type_traits>

namespace aurora::llm {

// Members that hold a response: OpenAI's response events, Anthropic's message_start, Gemini's interaction events, the
// last chunk of Groq's streams, and Cohere's message-end.
inline constexpr std::array<std::string_view, 5> kUsageHolders = {"response", "message", "interaction", "x_groq",
                                                                  "delta"};

enum class UsageField : uint8_t {
  kPrompt,       // all input, cached input included
  kInput,        // the same, but without cached input if kCacheRead or kCacheWrite stand beside it
  kToolInput,    // input that tools added; not part of kPrompt
  kImageApart,   // input of images; not part of kInput
  kOutput,       // output; kThoughts is not part of it
  kThoughts,     // reasoning that is reported beside the output
  kReasoning,    // reasoning that is part of the output
  kCached,       // part of the input that was read from a cache
  kCacheRead,    // the same; its presence means that kInput leaves it out
  kWritten,      // part of the input that was written to a cache
  kCacheWrite,   // the same; its presence means that kInput leaves it out
  kWrittenPart,  // a part of kCacheWrite, by lifetime; the parts are added up
  kTotal,        // input and output together
  // Parts of the numbers above that have prices of their own:
  kWrittenHour,  // a part of kCacheWrite, written for an hour or more
  kCachedAudio,  // a part of both kCached and kAudioInput
  kAudioInput,
  kAudioOutput,
  kImageInput,
  kImageOutput,
  // Other units than tokens:
  kWebSearches,
  kCharged,  // what the provider charges, in nano-USD
  // These are no numbers of tokens:
  kDetails,        // an object with further fields of this table
  kOutputDetails,  // the same for output
  kModalities,     // an array of {modality, tokenCount}
  kOutputModalities,
  kCachedModalities,
  kGroundings,    // an array of {type, count}
  kLifetimes,     // an array of {ttl, inputTokens}
  kIterations,    // an array of usage objects, one for each run of a model
  kCost,          // US dollars with decimals, or an object with their sum
  kBilled,        // an object like kDetails, whose input is all that is billed
  kOwnKey,        // true: the vendor bills the caller's own key, beside kCost
  kUpstreamCost,  // what the vendor bills, in US dollars
  kTicks,         // US dollars, each 10^10 ticks
  kSeconds,       // of audio, with decimals
  kTier,          // a word that names the service tier
  kGeography,     // a word that names where the request was processed
  kNone,
};
inline constexpr size_t kUsageCounters = static_cast<size_t>(UsageField::kCharged) + 1;

struct UsageName {
  std::string_view name;
  UsageField field;
};

inline constexpr UsageName kUsageNames[] = {
    // OpenAI's chat completions, completions and embeddings; Azure, Groq, OpenRouter, xAI, Mistral, Together,
    // Fireworks, Ollama and vLLM use the same names
    {"prompt_tokens", UsageField::kPrompt},
    {"completion_tokens", UsageField::kOutput},
    {"total_tokens", UsageField::kTotal},
    {"prompt_tokens_details", UsageField::kDetails},
    {"completion_tokens_details", UsageField::kOutputDetails},
    {"cached_tokens", UsageField::kCached},
    {"cache_write_tokens", UsageField::kWritten},
    {"reasoning_tokens", UsageField::kReasoning},
    {"audio_tokens", UsageField::kAudioInput},
    {"image_tokens", UsageField::kImageInput},
    // OpenAI's responses, images and transcriptions
    {"input_tokens", UsageField::kInput},
    {"output_tokens", UsageField::kOutput},
    {"input_tokens_details", UsageField::kDetails},
    {"output_tokens_details", UsageField::kOutputDetails},
    {"cache_write_tokens_details", UsageField::kDetails},
    {"ttl_12h_tokens", UsageField::kWrittenHour},
    // Microsoft's MAI images
    {"num_input_text_tokens", UsageField::kInput},
    {"num_input_image_tokens", UsageField::kImageApart},
    {"num_output_tokens", UsageField::kOutput},
    // DeepSeek
    {"prompt_cache_hit_tokens", UsageField::kCached},
    // Mistral: its older name for cached tokens, and the tokens of connectors in conversations
    {"prompt_token_details", UsageField::kDetails},
    {"num_cached_tokens", UsageField::kCached},
    {"connector_tokens", UsageField::kToolInput},
    {"prompt_audio_seconds", UsageField::kSeconds},
    // Anthropic; it shares input_tokens and output_tokens with OpenAI's responses
    {"cache_read_input_tokens", UsageField::kCacheRead},
    {"cache_creation_input_tokens", UsageField::kCacheWrite},
    {"cache_creation", UsageField::kDetails},
    {"ephemeral_5m_input_tokens", UsageField::kWrittenPart},
    {"ephemeral_1h_input_tokens", UsageField::kWrittenHour},
    {"thinking_tokens", UsageField::kReasoning},
    {"iterations", UsageField::kIterations},
    {"server_tool_use", UsageField::kDetails},
    {"web_search_requests", UsageField::kWebSearches},
    {"inference_geo", UsageField::kGeography},
    // Gemini's generateContent and embedContent
    {"promptTokenCount", UsageField::kPrompt},
    {"toolUsePromptTokenCount", UsageField::kToolInput},
    {"cachedContentTokenCount", UsageField::kCached},
    {"candidatesTokenCount", UsageField::kOutput},
    {"thoughtsTokenCount", UsageField::kThoughts},
    {"totalTokenCount", UsageField::kTotal},
    {"promptTokensDetails", UsageField::kModalities},
    {"candidatesTokensDetails", UsageField::kOutputModalities},
    {"cacheTokensDetails", UsageField::kCachedModalities},
    {"trafficType", UsageField::kTier},  // Vertex AI
    // Bedrock's Converse
    {"inputTokens", UsageField::kInput},
    {"outputTokens", UsageField::kOutput},
    {"totalTokens", UsageField::kTotal},
    {"cacheReadInputTokens", UsageField::kCacheRead},
    {"cacheWriteInputTokens", UsageField::kCacheWrite},
    {"cacheDetails", UsageField::kLifetimes},
    // Cohere; it shares input_tokens, output_tokens and cached_tokens
    {"billed_units", UsageField::kBilled},
    // Gemini's interactions
    {"total_input_tokens", UsageField::kPrompt},
    {"total_tool_use_tokens", UsageField::kToolInput},
    {"total_cached_tokens", UsageField::kCached},
    {"total_output_tokens", UsageField::kOutput},
    {"total_thought_tokens", UsageField::kThoughts},
    {"input_tokens_by_modality", UsageField::kModalities},
    {"output_tokens_by_modality", UsageField::kOutputModalities},
    {"cached_tokens_by_modality", UsageField::kCachedModalities},
    {"grounding_tool_count", UsageField::kGroundings},
    // xAI's cost, and the sum in the object `cost` of Perplexity. OpenRouter's `cost` is too short for this table.
    {"cost_in_usd_ticks", UsageField::kTicks},
    {"total_cost", UsageField::kCost},
    // OpenRouter
    {"cost_details", UsageField::kDetails},
    {"upstream_inference_cost", UsageField::kUpstreamCost},
};

// Finds a name by a hash without collisions. Its multiplier is searched for at compile time. The search starts at one
// that fits today's names, because clang limits the steps of a constant expression.
class UsageNameIndex {
 public:
  constexpr UsageNameIndex() {
    while (!Fill()) {
      multiplier_ += 0x9e3779b97f4a7c16;  // stays odd
    }
  }

  constexpr UsageField Find(std::string_view name) const {
    if (name.size() < kWord) {
      return name == "cost"      ? UsageField::kCost
             : name == "is_byok" ? UsageField::kOwnKey
             : name == "speed"   ? UsageField::kTier     // Anthropic
             : name == "seconds" ? UsageField::kSeconds  // OpenAI's transcriptions
                                 : UsageField::kNone;
    }
    const uint8_t row = rows_[Hash(name)];
    return row != kEmpty && Same(kUsageNames[row].name, name) ? kUsageNames[row].field : UsageField::kNone;
  }

 private:
  static constexpr size_t kWord = 8;  // every name in the table has at least that many characters
  static constexpr uint8_t kEmpty = 0xff;

  static constexpr uint64_t Word(const char* text) {
    uint64_t word = 0;
    if (std::is_constant_evaluated()) {
      for (size_t i = 0; i < kWord; ++i) {
        word |= static_cast<uint64_t>(static_cast<uint8_t>(text[i])) << (8 * i);
      }
    } else {
      std::memcpy(&word, text, kWord);
    }
    return word;
  }
  // Compares words, because a call of memcmp costs more than these short names.
  static constexpr bool Same(std::string_view a, std::string_view b) {
    const size_t last = a.size() - kWord;
    if (a.size() != b.size() || Word(a.data()) != Word(b.data()) || Word(a.data() + last) != Word(b.data() + last)) {
      return false;
    }
    for (size_t i = kWord; i < last; i += kWord) {
      if (Word(a.data() + i) != Word(b.data() + i)) {
        return false;
      }
    }
    return true;
  }
  constexpr size_t Hash(std::string_view name) const {
    const uint64_t middle = Word(name.data() + (name.size() - kWord) / 2);
    return ((Word(name.data()) + 31 * middle + name.size()) * multiplier_) >> 56;
  }
  constexpr bool Fill() {
    rows_.fill(kEmpty);
    for (size_t i = 0; i < std::size(kUsageNames); ++i) {
      uint8_t& row = rows_[Hash(kUsageNames[i].name)];
      if (row != kEmpty) {
        return false;
      }
      row = static_cast<uint8_t>(i);
    }
    return true;
  }

  uint64_t multiplier_ = 0xb27ed3ba024d72db;
  std::array<uint8_t, 256> rows_{};
};
inline constexpr UsageNameIndex kUsageNameIndex;

inline UsageField UsageFieldOf(std::string_view name) {
  return kUsageNameIndex.Find(name);
}

}  // namespace aurora::llm
