#include "dataplane/translate/translator/vendor_fields.h"

#include <algorithm>
#include <initializer_list>

#include "dataplane/http/payload/json_members.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/screen.h"
#include "dataplane/translate/ir/search.h"

namespace aurora::dialect {
namespace {

bool IsSet(Json value) {
  return !SaysNothing(value) && !value.is_false() && !(value.is_object() && value.empty());
}

bool BlocksContent(Json safety_settings) {
  bool blocks = false;
  for (const Json setting : safety_settings) {
    const std::string_view threshold = setting["threshold"].text();
    blocks =
        blocks || (threshold != "BLOCK_NONE" && threshold != "OFF" && threshold != "HARM_BLOCK_THRESHOLD_UNSPECIFIED");
  }
  return blocks;
}

// Most of OpenRouter's preferences only rank its providers. These exclude some.
bool ExcludesProviders(Json preferences) {
  return preferences["zdr"].is_true() || preferences["data_collection"].text() == "deny" ||
         preferences["allow_fallbacks"].is_false() || IsSet(preferences["only"]) || IsSet(preferences["ignore"]);
}

// Google's endpoint for Chat Completions takes its own settings there.
bool HasGoogleFilters(Json extra_body) {
  return BlocksContent(extra_body["google"]["safety_settings"]);
}

bool IsStrictMode(Json mode) {
  return mode.text() == "STRICT";
}

bool NamesRegion(Json geography) {
  return IsSet(geography) && geography.text() != "global";
}

// A member with which a client limits what may be generated, or where its prompt may go.
struct Restriction {
  std::string_view name;
  bool (*restricts)(Json value);
};

// Applications add these to the protocol of another vendor. No translation carries them.
constexpr Restriction kForeignRestrictions[] = {
    {"provider", ExcludesProviders},  // OpenRouter
    {"safe_prompt", IsSet},           // Mistral
    {"guardrails", IsSet},            // Mistral and LiteLLM
    {"safety_mode", IsStrictMode},    // Cohere
    {"inference_geo", NamesRegion},   // Anthropic
    {"modelArmorConfig", IsSet},      // Google
    {"model_armor_config", IsSet},   {"extra_body", HasGoogleFilters},
};

struct CopiedField {
  Protocol protocol;
  std::string_view name;
  std::string_view other_spelling;
  bool (*restricts)(Json value);
};

constexpr CopiedField kGuardrailField = {Protocol::kConverse, "guardrailConfig", "guardrailConfig", IsSet};
constexpr CopiedField kSafetyField = {Protocol::kGemini, "safetySettings", "safety_settings", BlocksContent};

bool OperatorSets(const VendorTarget& target, std::initializer_list<std::string_view> paths) {
  return std::ranges::any_of(
      paths, [&target](std::string_view path) { return !llm::FindMember(target.extra_body, path).empty(); });
}

bool TakesThinking(const VendorTarget& target, const Request& request) {
  const Capabilities& can = target.capabilities;
  const bool claude =
      (target.protocol == Protocol::kMessages || target.protocol == Protocol::kConverse) &&
      (can.reasoning == Capabilities::Reasoning::kBudget || can.reasoning == Capabilities::Reasoning::kAdaptive);
  // Claude rejects thinking beside sampling parameters.
  return claude && (request.choice.choice != Choice::kAny || Allows(can.forced_tool, true)) &&
         !OperatorSets(target,
                       {"thinking", "temperature", "top_p", "top_k", "additionalModelRequestFields.thinking",
                        "additionalModelRequestFields.top_k", "inferenceConfig.temperature", "inferenceConfig.topP"});
}

// DeepSeek, Z.ai and Moonshot turn thinking off in this way, so their clients send it to any model.
bool TurnsThinkingOff(Json thinking, const VendorTarget& target, const Request& request) {
  const Capabilities& can = target.capabilities;
  const bool has_switch =
      target.protocol == Protocol::kChat && can.thinking_switch != Capabilities::ThinkingSwitch::kNone;
  const bool can_stop = has_switch || (can.controls_reasoning() && can.reasoning_levels.Has(Effort::kNone));
  return thinking["type"].text() == "disabled" && can_stop && request.thinking.effort == Effort::kUnset &&
         !OperatorSets(target, {"thinking", "additionalModelRequestFields.thinking"});
}

// The members of a request win over those of extra_body.
bool ReplacesOperatorsFilter(const VendorTarget& target, const WebSearch& search) {
  const std::string_view tools = llm::FindMember(target.extra_body, "tools");
  const bool has_filter = !search.allowed_domains.empty() || !search.blocked_domains.empty();
  return tools.find("_domains\"") != std::string_view::npos || tools.find("Domains\"") != std::string_view::npos ||
         (has_filter && OperatorSets(target, {"search_domain_filter"}));
}

void RejectLostRestriction(std::string_view name, Losses& losses) {
  if (!IsAllowed(name, losses)) {
    losses.Refuse(name, RejectionOf(name, "The provider would not enforce this restriction."));
  }
}

// A member of the target's extra_body takes the place of the client's.
void RejectForeignRestrictions(Json body, const VendorTarget& target, Losses& losses) {
  for (const Json member : body) {
    const auto* const found = std::ranges::find(kForeignRestrictions, member.name(), &Restriction::name);
    if (found != std::end(kForeignRestrictions) && found->restricts(member) && !OperatorSets(target, {found->name})) {
      RejectLostRestriction(found->name, losses);
    }
  }
}

void CopyField(const CopiedField& field, Json value, const VendorTarget& target, Losses& losses, std::string& members) {
  if (value.empty()) {
    return;
  }
  if (field.protocol == target.protocol && !OperatorSets(target, {field.name, field.other_spelling})) {
    members.append(",\"").append(field.name).append("\":").append(value.raw());
    return;
  }
  if (field.protocol != target.protocol && field.restricts(value)) {
    RejectLostRestriction(value.name(), losses);
  }
  losses.Drop(value.name());
}

}  // namespace

std::string TakeVendorFields(Json body, const VendorTarget& target, Request& request, Losses& losses) {
  if (request.search && body["disable_search"].is_true()) {  // Perplexity's options stand beside the tools.
    losses.Drop(std::exchange(request.search, {}).name);
  } else if (request.search && (HasForeignFilter(body) || ReplacesOperatorsFilter(target, request.search))) {
    request.search.restricted = true;
    if (request.search.google) {  // It would be passed on as it is.
      losses.Drop(std::exchange(request.search, {}).name);
    }
  }
  RejectForeignRestrictions(body, target, losses);

  // The readers of Converse and Gemini decide about their own members.
  std::string members;
  if (request.client != Protocol::kConverse) {
    CopyField(kGuardrailField, body[kGuardrailField.name], target, losses, members);
  }
  if (request.client != Protocol::kGemini) {
    const Json safety = body[kSafetyField.name];
    CopyField(kSafetyField, safety ? safety : body[kSafetyField.other_spelling], target, losses, members);
  }
  if (request.client != Protocol::kChat) {
    return members;
  }
  if (const Json thinking = body["thinking"]) {
    if (TakesThinking(target, request) || TurnsThinkingOff(thinking, target, request)) {
      ReadMessagesThinking(thinking, request.thinking, losses);
    } else {
      losses.Drop("thinking");
    }
  }
  if (request.search.google && OperatorSets(target, {"tools"})) {
    losses.Drop(std::exchange(request.search, {}).name);
  }
  return members;
}

}  // namespace aurora::dialect
