// Sources, December 2026: the vendors' model pages and SDK types, the model profiles and recorded traffic of
// pydantic/pydantic-ai, and LiteLLM's model list. tests/e2e/support/strict names the report behind each rejection.
#include "shared/provider/capability_rules.h"

namespace aurora::provider {
namespace {

constexpr std::string_view kOpenAi = "openai|azure";
constexpr std::string_view kOSeries = "^o1|^o3|^o4|^codex-mini|^computer-use";
constexpr std::string_view kMistral = "mistral|mixtral|ministral|magistral|devstral|codestral|pixtral|voxtral";
// Many names that begin with "gpt-" have no version and are no chat models of OpenAI.
constexpr int kVersioned = kUnversioned;

constexpr std::string_view kNoneToMax = "reasoning_levels=none+low+medium+high+xhigh+max";

constexpr CapabilityRule kFamilyRules[] = {
    // Unknown models, by provider type.
    {.types = kOpenAi, .set = "user_id=true openai_options=true"},
    {.types = "anthropic",
     .set = "reasoning=budget reasoning_budget_min=1024 top_k=true cache_marks=all cache_ttl=true"},
    {.types = "gemini|vertex", .set = "top_k=true"},
    {.types = "bedrock", .set = "reasoning=none parallel_tool_calls=false tool_result_media=images"},
    {.types = "cohere", .set = "reasoning=none top_k=true system_messages=any"},
    {.types = "openrouter|together|fireworks|vllm|sglang|llamacpp|lmstudio", .set = "top_k=true"},
    {.types = "openrouter", .set = "reasoning_levels=none+low+medium+high"},

    // The versions that these rules were checked for. Others inherit them as a guess.
    {.family = "gpt-", .from = 56, .below = kVersioned, .set = "inherited=true"},
    {.family = "gpt-", .from = 56, .below = 57, .set = "inherited=false"},
    {.family = "gpt-", .variant = "astra", .from = 60, .below = 64, .set = "inherited=false"},
    {.family = "gpt-", .variant = "sol", .from = 60, .below = 63, .set = "inherited=false"},
    {.family = "gpt-", .variant = "terra", .from = 61, .below = 62, .set = "inherited=false"},
    {.family = "gpt-", .variant = "luna", .from = 60, .below = 61, .set = "inherited=false"},
    {.family = "claude", .from = 49, .set = "inherited=true"},
    {.family = "claude", .variant = "opus|sonnet", .from = 50, .below = 51, .set = "inherited=false"},
    {.family = "claude", .variant = "opus|sonnet", .from = 55, .below = 57, .set = "inherited=false"},
    {.family = "claude", .variant = "haiku", .from = 55, .below = 56, .set = "inherited=false"},
    {.family = "claude", .variant = "fable|mythos", .from = 50, .below = 53, .set = "inherited=false"},

    // OpenAI
    {.family = "gpt-", .below = kVersioned, .set = "system_messages=any reasoning_history=none root_unions=false"},
    {.family = "gpt-3.5|gpt-35|gpt-4-turbo", .set = "max_output_tokens=4096"},
    {.family = "gpt-4o", .set = "max_output_tokens=16384"},
    {.family = "gpt-4.1", .set = "max_output_tokens=32768"},
    {.family = kOSeries,
     .set = "system_messages=any reasoning_history=none root_unions=false reasoning_levels=low+medium+high "
            "reasons_by_default=true sampling=never stop=false"},
    {.family = "^o1|^o3-mini", .set = "stop=true"},
    {.family = "gpt-",
     .from = 50,
     .below = kVersioned,
     .set = "reasoning_levels=minimal+low+medium+high reasons_by_default=true sampling=without_reasoning stop=false"},
    {.family = "gpt-",
     .from = 51,
     .below = 55,
     .set = "reasoning_levels=none+low+medium+high reasons_by_default=false"},
    {.family = "gpt-", .from = 52, .below = 60, .set = "reasoning_levels=none+low+medium+high+xhigh"},
    {.family = "gpt-", .from = 60, .below = kVersioned, .set = "reasoning_levels=low+medium+high+xhigh+max"},
    {.family = "gpt-", .from = 56, .below = 60, .set = kNoneToMax},
    {.family = "gpt-", .variant = "sol", .from = 60, .below = 61, .set = kNoneToMax},
    {.family = "gpt-", .variant = "luna|terra", .from = 60, .below = kVersioned, .set = kNoneToMax},
    {.family = "gpt-",
     .variant = "codex",
     .below = 53,
     .set = "reasoning_levels=low+medium+high reasons_by_default=true"},
    {.family = "gpt-daybreak",
     .set = "reasoning_levels=low+medium+high reasons_by_default=true sampling=never stop=false"},
    {.family = "gpt-oss", .set = "reasoning=effort reasoning_levels=low+medium+high reasons_by_default=true"},
    {.types = kOpenAi, .family = "gpt-", .from = 50, .below = kVersioned, .set = "verbosity=true free_text_tools=true"},
    {.types = kOpenAi, .family = "gpt-", .from = 54, .below = kVersioned, .set = "api=responses_for_tools"},
    {.types = kOpenAi,
     .family = "gpt-",
     .variant = "codex|pro",
     .from = 50,
     .below = kVersioned,
     .set = "api=responses"},
    {.types = kOpenAi, .family = "gpt-", .variant = "healthcare", .set = "api=responses"},
    {.types = kOpenAi, .family = kOSeries, .variant = "pro|deep-research", .set = "api=responses"},
    {.types = kOpenAi, .family = "^codex-mini|^computer-use|gpt-daybreak", .set = "api=responses"},
    {.family = "gpt-", .variant = "codex|chat", .set = "verbosity=false"},

    // Anthropic
    {.family = "claude",
     .set = "max_output_tokens=4096 reasoning=none sampling=without_reasoning forced_tool=without_reasoning "
            "structured_output=tool strict_tools=false root_unions=false tool_result_media=all"},
    {.types = "anthropic|vertex|bedrock|openrouter",
     .family = "claude",
     .set = "top_k=true parallel_tool_calls=true cache_marks=all cache_ttl=true"},
    {.family = "claude", .from = 35, .set = "max_output_tokens=8192"},
    {.family = "claude",
     .from = 37,
     .set = "max_output_tokens=64000 reasoning=budget reasoning_budget_min=1024 reasoning_levels=none+low+medium+high"},
    {.family = "claude", .variant = "opus", .from = 40, .below = 45, .set = "max_output_tokens=32000"},
    {.family = "claude", .from = 41, .set = "temperature_with_top_p=false"},
    {.family = "claude", .from = 45, .set = "structured_output=native strict_tools=true"},
    {.family = "claude",
     .from = 46,
     .set = "max_output_tokens=128000 reasoning=adaptive reasoning_levels=none+low+medium+high+max forced_tool=always "
            "prefill=no"},
    {.family = "claude", .from = 47, .set = "reasoning_levels=none+low+medium+high+xhigh+max sampling=never"},
    {.family = "claude", .from = 50, .set = "reasons_by_default=true"},
    {.family = "claude",
     .variant = "opus|sonnet",
     .from = 55,
     .set = "reasoning_levels=low+medium+high+xhigh+max forced_tool=never"},
    {.family = "claude", .variant = "sonnet", .from = 55, .below = 56, .set = kNoneToMax},
    {.family = "claude", .variant = "sonnet", .from = 55, .below = 56, .set = "between_tools=true"},
    {.family = "claude", .variant = "opus", .from = 50, .set = "top_effort_needs_thinking=true"},
    {.family = "claude", .from = 55, .set = "top_effort_needs_thinking=true"},
    {.family = "claude", .variant = "fable|mythos", .from = 50, .set = "reasoning_levels=low+medium+high+xhigh+max"},
    {.family = "claude", .variant = "fable|mythos", .from = 51, .set = "forced_tool=never"},
    {.family = "claude-mythos-preview", .set = "forced_tool=always"},
    {.family = "claude", .below = 48, .set = "system_role=false"},

    // Google
    {.family = "gemini", .set = "max_output_tokens=8192 reasoning=none"},
    {.family = "gemini",
     .from = 25,
     .set = "max_output_tokens=65536 reasoning=budget reasoning_levels=none+low+medium+high reasons_by_default=true "
            "reasoning_budget_max=24576 penalties=false file_urls=true"},
    {.family = "gemini", .variant = "lite", .from = 25, .below = 30, .set = "reasoning_budget_min=512"},
    {.family = "gemini",
     .variant = "pro",
     .from = 25,
     .below = 30,
     .set = "reasoning_levels=low+medium+high reasoning_budget_min=128 reasoning_budget_max=32768"},
    {.family = "gemini", .variant = "image|tts", .below = 30, .set = "reasoning=none"},
    {.family = "gemini",
     .from = 30,
     .set =
         "reasoning=effort reasoning_levels=low+medium+high call_signatures=true call_ids=true tool_result_media=all"},
    {.family = "gemini",
     .variant = "flash",
     .from = 30,
     .below = 37,
     .set = "reasoning_levels=minimal+low+medium+high"},
    {.family = "gemini", .below = 30, .set = "bills_each_query=false"},
    {.family = "gemma", .set = "alternating_roles=true"},

    // Others
    {.family = kMistral, .set = "tool_ids=nine_alphanumeric after_tool_results=assistant alternating_roles=true"},
    {.family = "deepseek-reasoner|deepseek-v4|kimi-k2-thinking|kimi-k2.|kimi-k3", .set = "reasoning_history=required"},
    {.family = "deepseek-r1|deepseek.r1|qwen3|qwq|magistral|thinking|minimax-m|glm-", .set = "reasons_by_default=true"},
    {.family = "grok", .from = 40, .set = "penalties=false stop=false reasons_by_default=true"},
    {.family = "grok", .variant = "non-reasoning", .set = "reasons_by_default=false"},
    {.family = "grok-3-mini", .set = "reasoning_levels=low+high penalties=false stop=false"},
    {.types = "xai", .family = "grok", .variant = "multi-agent", .set = "api=responses"},
    {.types = "cohere", .family = "reasoning", .set = "reasoning=budget reasoning_levels=none reasons_by_default=true"},

    // The catalog lists only text for many models of these families, which must not make an alias skip them.
    {.family = "gpt-4o|gpt-4.1|claude|gemini|grok-4|kimi-k2.|kimi-k2p|kimi-k3|qwen3.|qwen3p",
     .set = "image_input=true"},
    {.family = "gpt-", .from = 50, .below = kVersioned, .set = "image_input=true"},
    {.family = "vl-|vl:|vision|llava|firellava|pixtral|llama-4|llama4|omni|multimodal", .set = "image_input=true"},
    {.family = "gemma|mistral-small|mistral-medium|mistral-large",
     .from = 30,
     .below = kVersioned,
     .set = "image_input=true"},
    {.family = "gemini|audio|omni|multimodal|voxtral", .set = "audio_input=true"},
};

constexpr CapabilityRule kProviderRules[] = {
    // The catalog lists "low, medium, high" for every model that reasons, also if it takes other levels or none.
    {.family = "gpt-", .variant = "sol|terra|luna", .from = 56, .below = 57, .set = kNoneToMax},
    {.family = "^o1-mini|^o1-preview", .set = "reasoning=none system_messages=none"},
    {.family = "gpt-", .variant = "chat", .from = 50, .below = 51, .set = "reasoning=none sampling=always stop=true"},
    {.family = "gpt-",
     .variant = "chat",
     .from = 51,
     .below = kVersioned,
     .set = "reasoning_levels=medium sampling=never"},
    {.family = "gpt-", .variant = "pro", .from = 50, .below = 51, .set = "reasoning_levels=high"},
    {.family = "gpt-",
     .variant = "pro",
     .from = 51,
     .below = kVersioned,
     .set = "reasoning_levels=medium+high+xhigh sampling=never"},
    {.family = "gemini", .variant = "pro", .from = 30, .below = 31, .set = "reasoning_levels=low+high"},
    {.family = "grok", .from = 40, .below = 43, .set = "reasoning=none"},
    {.family = "grok-4.20|grok-code|grok-build-0", .set = "reasoning=none"},
    {.family = "grok-4.3", .set = "reasoning_levels=none+low+medium+high"},

    {.types = "anthropic", .set = "user_id=true json_mode=false system_messages=first"},
    {.types = "gemini|vertex", .set = "strict_tools=false parallel_tool_calls=false system_messages=first"},
    {.types = "gemini", .family = "gemma", .set = "reasoning=none"},
    {.types = "gemini", .family = "gemma", .below = 40, .set = "system_messages=none"},
    {.types = "vertex",
     .family = "^claude",
     .set = "api=messages user_id=true json_mode=false parallel_tool_calls=true"},
    {.types = "vertex", .family = "^claude", .from = 45, .set = "strict_tools=true"},
    {.types = "cohere", .set = "parallel_tool_calls=false"},

    {.types = "bedrock", .set = "json_mode=false root_unions=false system_messages=first"},
    {.types = "bedrock", .family = "claude", .set = "after_tool_results=no_documents anthropic_beta=true"},
    {.types = "bedrock", .family = "gpt-|qwen3", .set = "stop=false"},
    {.types = "bedrock",
     .family = "gpt-",
     .from = 50,
     .below = kVersioned,
     .set = "sampling=never reasoning=effort reasoning_field=reasoning adapt_relayed=true rejected_limit=max_tokens"},
    {.types = "bedrock", .family = "grok", .from = 46, .set = "sampling=never"},
    {.types = "bedrock|azure", .family = "claude", .from = 35, .below = kVersioned, .set = "adapt_relayed=true"},
    {.types = "bedrock", .family = "claude", .below = 45, .set = "cache_ttl=false parallel_tool_calls=false"},
    {.types = "bedrock", .family = "claude", .below = 37, .set = "cache_marks=none"},
    {.types = "bedrock", .family = "claude-3-5-haiku", .set = "cache_marks=all"},
    {.types = "bedrock", .family = "claude", .from = 47, .set = "strict_tools=false"},
    {.types = "bedrock",
     .family = "claude",
     .variant = "opus|sonnet",
     .from = 47,
     .below = 55,
     .set = "structured_output=tool"},
    {.types = "bedrock", .family = "nova", .set = "cache_marks=messages strict_tools=false structured_output=tool"},
    {.types = "bedrock",
     .family = "nova-2-lite",
     .set = "reasoning=effort reasoning_levels=none+low+medium+high reasoning_field=reasoningConfig"},
    {.types = "bedrock",
     .family = "llama",
     .set = "forced_tool=never strict_tools=false after_tool_results=assistant tool_result_media=all"},
    {.types = "bedrock", .family = "cohere.", .set = "embedding_format=cohere"},
    {.types = "bedrock", .family = "nova", .set = "embedding_format=nova"},
    // These services extract the text of a document for a model that cannot see.
    {.types = "openrouter|mistral", .set = "document_input=true"},
    {.types = "bedrock", .family = "llama|mistral|command-r|jamba|palmyra|deepseek", .set = "document_input=true"},
    {.types = "bedrock", .family = kMistral, .set = "tool_result_media=documents"},
    {.types = "bedrock", .family = "qwen|kimi|gpt-", .set = "tool_result_media=none"},
    {.types = "bedrock",
     .family = "qwen3",
     .set = "reasoning=effort reasoning_levels=low+high reasoning_field=reasoning_config"},
    {.types = "bedrock",
     .family = "palmyra",
     .set = "after_tool_results=assistant tool_result_status=false strict_tools=false"},

    {.types = "deepseek|mistral|together|fireworks|ollama|openrouter|nvidia|cloudflare|huggingface|perplexity|lmstudio",
     .set = "max_completion_tokens=false"},
    {.types = "deepseek",
     .set = "reasoning=effort reasoning_levels=none+low+medium+high+max reasoning_field=thinking "
            "reasoning_history=required forced_tool=without_reasoning structured_output=json_mode"},
    {.types = "deepseek", .family = "deepseek-v4|deepseek-flash", .set = "reasons_by_default=true"},
    {.types = "deepseek", .family = "deepseek-reasoner", .set = "reasoning_levels=high reasons_by_default=true"},
    {.types = "mistral",
     .set = "tool_ids=nine_alphanumeric after_tool_results=assistant reasoning_history=none prefill=prefix seed=false "
            "message_names=false document_url=true"},
    {.types = "groq", .set = "reasoning_history=none message_names=false"},
    {.types = "cerebras|ollama", .set = "reasoning_history=reasoning"},
    {.types = "deepseek|mistral|groq", .set = "adapt_relayed=true"},
    // Only Mistral rejects that name. The others ignore it, so the response would have no limit.
    {.types = "mistral|deepseek|ollama|lmstudio", .set = "rejected_limit=max_completion_tokens"},
    {.types = "ollama|lmstudio", .set = "adapt_relayed=limit"},
    {.types = "ollama", .set = "tool_namespaces=false thinking_switch=effort"},
    {.types = "vllm|sglang|llamacpp", .set = "thinking_switch=template"},
    {.types = "vllm", .family = kMistral, .set = "thinking_switch=none"},  // Its tokenizer has no template.
    {.family = "gpt-oss", .set = "thinking_switch=none"},                  // It always reasons.
    {.types = "mistral|groq", .set = "null_fields=false"},
    {.types = kOpenAi, .family = kOSeries, .set = "adapt_relayed=true rejected_limit=max_tokens"},
    {.types = kOpenAi, .family = "gpt-", .from = 35, .below = 50, .set = "adapt_relayed=aliases"},
    {.types = kOpenAi,
     .family = "gpt-",
     .from = 50,
     .below = kVersioned,
     .set = "adapt_relayed=true rejected_limit=max_tokens"},
    {.family = "gpt-5-chat", .set = "rejected_limit=none"},
    {.family = "gpt-5.1-codex-max|gpt-5.2-codex", .set = "reasoning_levels=low+medium+high+xhigh"},
    {.types = "anthropic|vertex", .family = "claude", .from = 40, .below = kVersioned, .set = "adapt_relayed=aliases"},
    {.types = "perplexity", .set = "alternating_roles=true web_search=always"},
    {.types = "gemini|vertex", .set = "web_search=tool"},
    {.types = "anthropic", .family = "claude", .from = 35, .set = "web_search=tool"},
    {.types = kOpenAi, .family = "gpt-4o|gpt-4.1|^o3|^o4", .set = "web_search=tool"},
    {.types = kOpenAi, .family = "gpt-", .from = 50, .below = kVersioned, .set = "web_search=tool"},
    {.types = kOpenAi, .family = "gpt-4.1-nano|^o3-mini", .set = "web_search=none"},
    {.types = kOpenAi, .family = "gpt-", .variant = "search", .set = "web_search=always api=chat sampling=never"},
    {.types = "vertex",
     .family = "^mistral|^codestral|^ministral|^jamba|^llama|^deepseek|^qwen|^gpt-oss|^kimi|^minimax|^glm|^grok",
     .set = "api=chat max_completion_tokens=false rejected_limit=max_completion_tokens adapt_relayed=true top_k=false "
            "web_search=none"},
    {.types = "vertex",
     .family = kMistral,
     .set = "reasoning_history=none prefill=prefix seed=false message_names=false"},
    {.types = "vertex", .set = "embedding_format=predict"},
    {.types = "vertex", .family = "gemini|maas", .set = "embedding_format=embed_content"},
    {.types = "vertex", .family = "gemini-embedding-001", .set = "embedding_format=predict_one"},
    // OpenRouter converts its own reasoning options for every model.
    {.types = "openrouter", .set = "reasoning=effort reasoning_field=reasoning reasoning_history=reasoning_details"},
    {.types = "openrouter", .family = "gemini", .set = "cache_marks=messages"},

    {.types = "bedrock|azure", .family = "claude", .set = "native_api=messages"},
    {.types = "azure", .family = "claude", .set = "top_k=true cache_marks=all cache_ttl=true json_mode=false"},
    {.types = "bedrock", .family = "gpt-", .set = "native_api=chat_and_responses"},
    // That route ignores its response format, and puts its reasoning into the text (BerriAI/litellm#40775).
    {.types = "bedrock", .family = "gpt-oss", .set = "native_api=none"},
};

}  // namespace

std::span<const CapabilityRule> FamilyRules() {
  return kFamilyRules;
}

std::span<const CapabilityRule> ProviderRules() {
  return kProviderRules;
}

}  // namespace aurora::provider
