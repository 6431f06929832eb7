// Capabilities: what a model accepts at one type of provider. Translation decides everything that it sends by this
// record, and never by a model's name.
// Source: capability_rules.cc, the model catalog, and an operator's overrides (docs/reference/capabilities.md).
// Thread: values; the functions are pure. Errors: CheckOverride explains an invalid override; CapabilitiesOf skips it,
// because it may come from a later version.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "shared/provider/types.h"

namespace aurora::provider {

enum class Effort : uint8_t { kUnset, kNone, kMinimal, kLow, kMedium, kHigh, kXhigh, kMax };

// "none" … "max"; "" for kUnset.
std::string_view EffortWord(Effort effort);
Effort EffortOf(std::string_view word);  // kUnset for another word

class EffortSet {
 public:
  bool empty() const { return bits_ == 0; }
  bool Has(Effort effort) const { return (bits_ & Bit(effort)) != 0; }
  void Add(Effort effort) { bits_ |= Bit(effort); }
  // The highest member that is not above `effort`, else the lowest one. kNone stands only for itself. kUnset: the set
  // has no such member.
  Effort Nearest(Effort effort) const;

 private:
  static uint8_t Bit(Effort effort) { return static_cast<uint8_t>(1U << static_cast<unsigned>(effort)); }

  uint8_t bits_ = 0;
};

// The order of each enum is that of its words in capabilities.cc. The defaults describe an unknown model on an
// OpenAI-compatible server.
struct Capabilities {
  enum class Api : uint8_t {
    kBoth,  // clients of Chat Completions and Responses keep their API; others get Chat Completions
    kChat,
    kResponses,
    kResponsesForTools,  // Chat Completions rejects tools while the model reasons
    kMessages,           // on Vertex AI, instead of Gemini's
  };
  // The API of the model's own vendor, which Bedrock or Azure serves beside its common one.
  enum class NativeApi : uint8_t { kNone, kMessages, kChat, kChatAndResponses };
  enum class Reasoning : uint8_t { kNone, kEffort, kBudget, kAdaptive };
  // The member that holds an effort in Chat Completions and Converse.
  enum class ReasoningField : uint8_t { kReasoningEffort, kReasoning, kThinking, kQwenConfig, kNovaConfig };
  // The member in which Chat Completions takes earlier reasoning back.
  enum class ReasoningHistory : uint8_t { kNone, kReasoningContent, kRequired, kReasoning, kReasoningDetails };
  enum class When : uint8_t { kAlways, kWithoutReasoning, kNever };
  enum class StructuredOutput : uint8_t { kNative, kTool, kJsonMode };
  enum class ToolIds : uint8_t { kAny, kNineAlphanumeric };
  enum class ResultMedia : uint8_t { kNone, kImages, kDocuments, kAll };
  enum class AfterResults : uint8_t { kAnything, kNoDocuments, kAssistant };
  enum class SystemMessages : uint8_t { kAny, kFirst, kNone };
  enum class Prefill : uint8_t { kYes, kNo, kPrefix };
  enum class CacheMarks : uint8_t { kNone, kMessages, kAll };
  enum class EmbeddingFormat : uint8_t { kTitan, kCohere, kPredict, kPredictOne, kEmbedContent, kNova };
  enum class LimitName : uint8_t { kNone, kMaxTokens, kMaxCompletionTokens };
  enum class Search : uint8_t { kNone, kTool, kAlways };
  // What turns thinking off in Chat Completions at a server that ignores the member `thinking`.
  enum class ThinkingSwitch : uint8_t { kNone, kEffort, kTemplate };
  // Whether the model takes a kind of input. With kUnknown, the model catalog decides.
  enum class Input : uint8_t { kUnknown, kYes, kNo };
  // What is adapted in a request that needs no translation.
  enum class Relayed : uint8_t {
    kUnchanged,
    kAdapted,
    kForAliases,  // only its parameters, and only if the client cannot know the model
    kOnError,     // only what the provider has rejected
    kLimit,       // the same, and the name of the token limit, which the provider would ignore
  };

  Api api = Api::kBoth;
  NativeApi native_api = NativeApi::kNone;
  int32_t max_output_tokens = 0;  // 0 = unknown
  bool max_completion_tokens = true;
  LimitName rejected_limit = LimitName::kNone;

  Reasoning reasoning = Reasoning::kEffort;
  EffortSet reasoning_levels;  // with kNone, reasoning can be turned off
  EffortSet possible_levels;   // those of its family, if the catalog has replaced them; the catalog often lacks some
  bool reasons_by_default = false;
  bool between_tools = false;  // Claude's thinking is turned off by this type instead of "disabled"
  bool top_effort_needs_thinking = false;
  int32_t reasoning_budget_min = 1;
  int32_t reasoning_budget_max = 0;  // 0 = unlimited
  ReasoningField reasoning_field = ReasoningField::kReasoningEffort;
  ReasoningHistory reasoning_history = ReasoningHistory::kReasoningContent;
  ThinkingSwitch thinking_switch = ThinkingSwitch::kNone;
  bool call_signatures = false;
  bool call_ids = false;  // Gemini matches a result with its call by id

  When sampling = When::kAlways;
  bool temperature_with_top_p = true;
  bool top_k = false;
  bool penalties = true;
  bool seed = true;
  bool stop = true;
  bool verbosity = false;
  bool user_id = false;
  bool openai_options = false;

  When forced_tool = When::kAlways;
  bool parallel_tool_calls = true;  // the option to forbid them
  bool strict_tools = true;
  bool free_text_tools = false;
  bool tool_namespaces = true;  // Responses takes other tools of the client than plain functions
  bool root_unions = true;
  ToolIds tool_ids = ToolIds::kAny;
  ResultMedia tool_result_media = ResultMedia::kNone;
  bool tool_result_status = true;
  StructuredOutput structured_output = StructuredOutput::kNative;
  bool json_mode = true;

  SystemMessages system_messages = SystemMessages::kFirst;
  bool system_role = true;  // Messages takes it in the list of messages
  AfterResults after_tool_results = AfterResults::kAnything;
  bool alternating_roles = false;
  Prefill prefill = Prefill::kYes;
  bool message_names = true;
  bool null_fields = true;  // An optional member may be null.
  bool file_urls = false;
  bool document_url = false;    // Chat Completions takes a document as Mistral's part of that name
  bool anthropic_beta = false;  // Converse takes the values of the header anthropic-beta

  Input image_input = Input::kUnknown;
  Input audio_input = Input::kUnknown;
  Input video_input = Input::kUnknown;
  Input document_input = Input::kUnknown;

  CacheMarks cache_marks = CacheMarks::kNone;
  bool cache_ttl = false;
  bool auto_cache = false;

  bool inherited = false;  // the model is newer than the rules, so all of this is a guess
  Relayed adapt_relayed = Relayed::kOnError;
  Search web_search = Search::kNone;
  bool bills_each_query = true;  // of a web search by Gemini; otherwise a grounded response is one search
  EmbeddingFormat embedding_format = EmbeddingFormat::kTitan;  // on Bedrock and Vertex AI

  // Whether a relayed request may be changed before the provider has rejected it.
  bool AdaptsRelayed(bool by_alias) const {
    return adapt_relayed == Relayed::kAdapted || adapt_relayed == Relayed::kLimit ||
           (adapt_relayed == Relayed::kForAliases && by_alias);
  }
  // Whether a request can control reasoning at all.
  bool controls_reasoning() const {
    return reasoning == Reasoning::kEffort ? !reasoning_levels.empty() : reasoning != Reasoning::kNone;
  }
};

// What is known about a model beside its name. Later members take precedence.
struct CapabilitySources {
  std::span<const std::string> catalog_levels = {};
  std::span<const std::string> provider_overrides = {};  // "NAME=VALUE"
  std::span<const std::string> model_overrides = {};
};

// `model` is the provider's name of it. An unknown model inherits from the newest known version of its family.
Capabilities CapabilitiesOf(Type type, std::string_view model, const CapabilitySources& sources = {});

// Why "NAME=VALUE" is invalid, with what is allowed; "" = it is valid.
std::string CheckOverride(std::string_view text);

std::vector<std::string_view> CapabilityNames();

}  // namespace aurora::provider
