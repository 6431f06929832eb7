#include "dataplane/translate/translator/vendor_fields.h"

#include <algorithm>
#include <initializer_list>

#include "dataplane/http/payload/json_members.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/search.h"

namespace aurora::dialect {
namespace {

struct CopiedField {
  Protocol protocol;
  std::string_view name;
  std::string_view other_spelling;
};

constexpr CopiedField kGuardrailField = {Protocol::kConverse, "guardrailConfig", "guardrailConfig"};
constexpr CopiedField kSafetyField = {Protocol::kGemini, "safetySettings", "safety_settings"};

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

// The members of a request win over those of extra_body.
bool ReplacesOperatorsFilter(const VendorTarget& target, const WebSearch& search) {
  const std::string_view tools = llm::FindMember(target.extra_body, "tools");
  const bool has_filter = !search.allowed_domains.empty() || !search.blocked_domains.empty();
  return tools.find("_domains\"") != std::string_view::npos || tools.find("Domains\"") != std::string_view::npos ||
         (has_filter && OperatorSets(target, {"search_domain_filter"}));
}

void CopyField(const CopiedField& field, Json value, const VendorTarget& target, Losses& losses, std::string& members) {
  if (value.empty()) {
    return;
  }
  if (field.protocol == target.protocol && !OperatorSets(target, {field.name, field.other_spelling})) {
    members.append(",\"").append(field.name).append("\":").append(value.raw());
  } else {
    losses.Drop(value.name());
  }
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
  std::string members;
  if (request.client == Protocol::kMessages || request.client == Protocol::kResponses) {
    CopyField(kGuardrailField, body[kGuardrailField.name], target, losses, members);
  }
  if (request.client != Protocol::kChat) {
    return members;
  }
  if (const Json thinking = body["thinking"]) {
    TakesThinking(target, request) ? ReadMessagesThinking(thinking, request.thinking, losses) : losses.Drop("thinking");
  }
  if (request.search.google && OperatorSets(target, {"tools"})) {
    losses.Drop(std::exchange(request.search, {}).name);
  }
  const Json safety = body[kSafetyField.name];
  CopyField(kGuardrailField, body[kGuardrailField.name], target, losses, members);
  CopyField(kSafetyField, safety ? safety : body[kSafetyField.other_spelling], target, losses, members);
  return members;
}

}  // namespace aurora::dialect
