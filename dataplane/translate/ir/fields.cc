#include "dataplane/translate/ir/fields.h"

#include <span>

#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {
namespace {

// Columns: Chat, Responses, Messages, Gemini, Converse, Cohere.
constexpr FieldRule kChatFields[] = {
    {"seed", "", {"seed", kDrop, kDrop, "seed", kDrop, "seed"}},
    {"frequency_penalty", "0", {"frequency_penalty", kDrop, kDrop, "frequencyPenalty", kDrop, "frequency_penalty"}},
    {"presence_penalty", "0", {"presence_penalty", kDrop, kDrop, "presencePenalty", kDrop, "presence_penalty"}},
    {"logit_bias", "", {"logit_bias", kRefuse, kRefuse, kRefuse, kRefuse, kRefuse}},
    {"logprobs", "", {"logprobs", kRefuse, kRefuse, kRefuse, kRefuse, kRefuse}},
    {"top_logprobs", "0", {"top_logprobs", kRefuse, kRefuse, kRefuse, kRefuse, kRefuse}},
    {"n", "1", {"n", kRefuse, kRefuse, kRefuse, kRefuse, kRefuse}},
    {"audio", "", {"audio", kRefuse, kRefuse, kRefuse, kRefuse, kRefuse}},
    {"moderation", "", {"moderation", "moderation", kRefuse, kRefuse, kRefuse, kRefuse}},
    {"prediction", "", {"prediction", kDrop, kDrop, kDrop, kDrop, kDrop}},
    {"service_tier", "\"auto\"", {"service_tier", "service_tier", kDrop, kDrop, kDrop, kDrop}},
    {"store", "", {"store", kDrop, kDrop, kDrop, kDrop, kDrop}},
    {"metadata", "", {"metadata", "metadata", kSilent, kSilent, kSilent, kSilent}},
    {"prompt_cache_key", "", {"prompt_cache_key", "prompt_cache_key", kSilent, kSilent, kSilent, kSilent}},
    {"prompt_cache_retention",
     "",
     {"prompt_cache_retention", "prompt_cache_retention", kSilent, kSilent, kSilent, kSilent}},
    {"prompt_cache_options", "", {"prompt_cache_options", "prompt_cache_options", kSilent, kSilent, kSilent, kSilent}},
};

constexpr FieldRule kResponsesFields[] = {
    {"conversation", "", {kRefuse, "conversation", kRefuse, kRefuse, kRefuse, kRefuse}},
    {"prompt", "", {kRefuse, "prompt", kRefuse, kRefuse, kRefuse, kRefuse}},
    {"background", "", {kRefuse, "background", kRefuse, kRefuse, kRefuse, kRefuse}},
    {"moderation", "", {"moderation", "moderation", kRefuse, kRefuse, kRefuse, kRefuse}},
    {"top_logprobs", "0", {kRefuse, "top_logprobs", kRefuse, kRefuse, kRefuse, kRefuse}},
    {"store", "", {kDrop, "store", kDrop, kDrop, kDrop, kDrop}},
    {"truncation", "\"disabled\"", {kDrop, "truncation", kDrop, kDrop, kDrop, kDrop}},
    {"max_tool_calls", "", {kDrop, "max_tool_calls", kDrop, kDrop, kDrop, kDrop}},
    {"context_management", "", {kDrop, "context_management", kDrop, kDrop, kDrop, kDrop}},
    {"service_tier", "\"auto\"", {"service_tier", "service_tier", kDrop, kDrop, kDrop, kDrop}},
    {"metadata", "", {kSilent, "metadata", kSilent, kSilent, kSilent, kSilent}},
    {"prompt_cache_key", "", {"prompt_cache_key", "prompt_cache_key", kSilent, kSilent, kSilent, kSilent}},
    {"prompt_cache_retention",
     "",
     {"prompt_cache_retention", "prompt_cache_retention", kSilent, kSilent, kSilent, kSilent}},
    {"prompt_cache_options", "", {"prompt_cache_options", "prompt_cache_options", kSilent, kSilent, kSilent, kSilent}},
    {"include", "", {kSilent, "include", kSilent, kSilent, kSilent, kSilent}},
    {"client_metadata", "", {kSilent, kSilent, kSilent, kSilent, kSilent, kSilent}},
    {"stream_options", "", {kSilent, "stream_options", kSilent, kSilent, kSilent, kSilent}},
};

constexpr FieldRule kMessagesFields[] = {
    {"container", "", {kRefuse, kRefuse, "container", kRefuse, kRefuse, kRefuse}},
    {"mcp_servers", "", {kRefuse, kRefuse, "mcp_servers", kRefuse, kRefuse, kRefuse}},
    {"context_management", "", {kDrop, kDrop, "context_management", kDrop, kDrop, kDrop}},
    {"service_tier", "\"auto\"", {kDrop, kDrop, "service_tier", kDrop, kDrop, kDrop}},
    {"speed", "\"standard\"", {kDrop, kDrop, "speed", kDrop, kDrop, kDrop}},
    {"inference_geo", "", {kRefuse, kRefuse, "inference_geo", kRefuse, kRefuse, kRefuse}},
    {"cache_control", "", {kSilent, kSilent, "cache_control", kSilent, kSilent, kSilent}},
};

// The members of generationConfig stand here, too.
constexpr FieldRule kGeminiFields[] = {
    {"seed", "", {"seed", kDrop, kDrop, "seed", kDrop, "seed"}},
    {"frequencyPenalty", "0", {"frequency_penalty", kDrop, kDrop, "frequencyPenalty", kDrop, "frequency_penalty"}},
    {"presencePenalty", "0", {"presence_penalty", kDrop, kDrop, "presencePenalty", kDrop, "presence_penalty"}},
    {"candidateCount", "1", {kRefuse, kRefuse, kRefuse, "candidateCount", kRefuse, kRefuse}},
    {"responseLogprobs", "", {kRefuse, kRefuse, kRefuse, "responseLogprobs", kRefuse, kRefuse}},
    {"logprobs", "0", {kRefuse, kRefuse, kRefuse, "logprobs", kRefuse, kRefuse}},
    {"speechConfig", "", {kRefuse, kRefuse, kRefuse, "speechConfig", kRefuse, kRefuse}},
    {"imageConfig", "", {kRefuse, kRefuse, kRefuse, "imageConfig", kRefuse, kRefuse}},
    {"cachedContent", "", {kRefuse, kRefuse, kRefuse, "cachedContent", kRefuse, kRefuse}},
    {"mediaResolution", "", {kDrop, kDrop, kDrop, "mediaResolution", kDrop, kDrop}},
    {"serviceTier", "\"standard\"", {kDrop, kDrop, kDrop, "serviceTier", kDrop, kDrop}},
    {"labels", "", {kSilent, kSilent, kSilent, "labels", kSilent, kSilent}},
};

constexpr FieldRule kConverseFields[] = {
    {"guardrailConfig", "", {kRefuse, kRefuse, kRefuse, kRefuse, "guardrailConfig", kRefuse}},
    {"promptVariables", "", {kRefuse, kRefuse, kRefuse, kRefuse, "promptVariables", kRefuse}},
    {"additionalModelResponseFieldPaths", "", {kDrop, kDrop, kDrop, kDrop, "additionalModelResponseFieldPaths", kDrop}},
    {"performanceConfig", "", {kDrop, kDrop, kDrop, kDrop, "performanceConfig", kDrop}},
    {"serviceTier", "", {kDrop, kDrop, kDrop, kDrop, "serviceTier", kDrop}},
    {"requestMetadata", "", {kSilent, kSilent, kSilent, kSilent, "requestMetadata", kSilent}},
};

constexpr FieldRule kCohereFields[] = {
    {"seed", "", {"seed", kDrop, kDrop, "seed", kDrop, "seed"}},
    {"frequency_penalty", "0", {"frequency_penalty", kDrop, kDrop, "frequencyPenalty", kDrop, "frequency_penalty"}},
    {"presence_penalty", "0", {"presence_penalty", kDrop, kDrop, "presencePenalty", kDrop, "presence_penalty"}},
    {"logprobs", "", {kRefuse, kRefuse, kRefuse, kRefuse, kRefuse, "logprobs"}},
    {"safety_mode", "", {kRefuse, kRefuse, kRefuse, kRefuse, kRefuse, "safety_mode"}},
    {"citation_options", "", {kDrop, kDrop, kDrop, kDrop, kDrop, "citation_options"}},
    {"priority", "0", {kDrop, kDrop, kDrop, kDrop, kDrop, "priority"}},
};

std::span<const FieldRule> RulesOf(Protocol client) {
  switch (client) {
    case Protocol::kChat:
      return kChatFields;
    case Protocol::kResponses:
      return kResponsesFields;
    case Protocol::kMessages:
      return kMessagesFields;
    case Protocol::kGemini:
      return kGeminiFields;
    case Protocol::kConverse:
      return kConverseFields;
    case Protocol::kCohere:
      return kCohereFields;
  }
  return {};
}

bool Unused(const FieldRule& rule, Json value) {
  if (!value || value.is_false() || value.raw() == rule.unused) {
    return true;
  }
  if (value.kind() == JsonKind::kNumber) {
    return !rule.unused.empty() && value.Number() == (rule.unused == "1" ? 1.0 : 0.0);
  }
  if (rule.name == "service_tier" && (value.text() == "default" || value.text() == "standard_only")) {
    return true;
  }
  return value.is_string() ? value.text().empty() : !value.is_true() && value.empty();
}

}  // namespace

void ReadPlain(Json member, Request& request) {
  for (const FieldRule& rule : RulesOf(request.client)) {
    if (rule.name == member.name() || (request.client == Protocol::kGemini && SameName(member.name(), rule.name))) {
      if (!Unused(rule, member)) {
        request.plain.push_back({&rule, member});
      }
      return;
    }
  }
  if (member) {
    request.plain.push_back({nullptr, member});
  }
}

void WritePlain(const Request& request, Protocol to, JsonWriter& writer, Losses& losses, bool penalties) {
  for (const PlainField& field : request.plain) {
    if (field.rule == nullptr) {  // a field that appeared after this table was written
      if (to == request.client && to != Protocol::kGemini) {
        writer.Raw(field.value.name(), field.value.raw());
      } else {
        losses.Drop(field.value.name());
      }
      continue;
    }
    const std::string_view target = field.rule->to[static_cast<size_t>(to)];
    if (target == kRefuse) {
      losses.Refuse(field.rule->name, "The model's provider does not support this field.");
    } else if (target == kDrop || (!penalties && target.ends_with("Penalty"))) {
      losses.Drop(field.rule->name);
    } else if (target != kSilent) {
      writer.Raw(target, field.value.raw());
    }
  }
}

}  // namespace aurora::dialect
