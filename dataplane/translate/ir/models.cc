#include "dataplane/translate/ir/models.h"

#include <algorithm>

namespace aurora::dialect {
namespace {

struct EffortBudget {
  Effort effort;
  int64_t tokens;
};
constexpr EffortBudget kBudgets[] = {
    {Effort::kMinimal, 128}, {Effort::kLow, 1024},   {Effort::kMedium, 2048},
    {Effort::kHigh, 4096},   {Effort::kXhigh, 8192}, {Effort::kMax, 16384},
};

}  // namespace

void WriteModel(const Target& target, JsonWriter& writer) {
  if (target.type == provider::Type::kVertex && target.capabilities.api != Capabilities::Api::kChat) {
    writer.Text("anthropic_version", "vertex-2023-10-16");
  } else {
    writer.Text("model", target.model);
  }
}

int64_t OutputLimit(int64_t asked, const Target& target) {
  const int64_t largest = target.capabilities.max_output_tokens;
  return asked > 0 && largest > 0 ? std::min(asked, largest) : asked;
}

int64_t BudgetOf(Effort effort) {
  const auto* row = std::ranges::find(kBudgets, effort, &EffortBudget::effort);
  return row == std::end(kBudgets) ? 0 : row->tokens;
}

Effort EffortAsked(const Thinking& thinking) {
  if (thinking.effort != Effort::kUnset || thinking.budget < 0) {
    return thinking.effort;
  }
  Effort found = thinking.budget == 0 ? Effort::kNone : Effort::kMinimal;
  for (const EffortBudget& row : kBudgets) {
    found = row.tokens <= thinking.budget ? row.effort : found;
  }
  return found;
}

Effort EffortFor(const Thinking& thinking, const Capabilities& capabilities) {
  if (!capabilities.controls_reasoning()) {
    return Effort::kUnset;
  }
  Effort effort = EffortAsked(thinking);
  if (effort == Effort::kUnset && thinking.adaptive && !capabilities.reasons_by_default &&
      capabilities.reasoning != Capabilities::Reasoning::kAdaptive) {
    effort = Effort::kMedium;  // without a level the model would not reason
  }
  return capabilities.reasoning_levels.Nearest(effort);
}

int64_t BudgetFor(const Thinking& thinking, const Capabilities& capabilities) {
  if (thinking.off() && capabilities.reasoning_levels.Has(Effort::kNone)) {
    return 0;
  }
  if (thinking.budget < 0 && thinking.effort == Effort::kUnset) {
    return -1;
  }
  const int64_t asked = thinking.budget >= 0 ? thinking.budget : BudgetOf(thinking.effort);
  const int64_t budget = std::max<int64_t>(asked, capabilities.reasoning_budget_min);
  return capabilities.reasoning_budget_max > 0 ? std::min<int64_t>(budget, capabilities.reasoning_budget_max) : budget;
}

bool Reasons(const Thinking& thinking, const Capabilities& capabilities) {
  if (!capabilities.controls_reasoning()) {
    return false;
  }
  if (thinking.off()) {
    return capabilities.reasons_by_default && !capabilities.reasoning_levels.Has(Effort::kNone);
  }
  return thinking.asked() || capabilities.reasons_by_default;
}

// The chat templates of DeepSeek and Kimi read `thinking`, and most others `enable_thinking`.
std::string_view ThinkingSwitchOf(const Capabilities& capabilities) {
  return capabilities.thinking_switch == Capabilities::ThinkingSwitch::kEffort
             ? R"({"reasoning_effort":"none"})"
             : R"({"chat_template_kwargs":{"enable_thinking":false,"thinking":false}})";
}

}  // namespace aurora::dialect
