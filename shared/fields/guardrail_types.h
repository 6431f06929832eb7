// What each type of guardrail can do. Source: docs/guides/guardrails.md. Thread: stateless.
#pragma once

#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "aurora/v1/policy.pb.h"

namespace aurora::fields {

// The actions besides monitor, with the default first. A system_prompt has none.
inline std::vector<v1::GuardrailAction> ActionsOf(v1::GuardrailSpec::ConfigCase type) {
  switch (type) {
    case v1::GuardrailSpec::kSensitiveData:
    case v1::GuardrailSpec::kPresidio:
    case v1::GuardrailSpec::kBedrockGuardrail:
      return {v1::GUARDRAIL_ACTION_REDACT, v1::GUARDRAIL_ACTION_WITHHOLD, v1::GUARDRAIL_ACTION_BLOCK};
    case v1::GuardrailSpec::kOpenaiModeration:
    case v1::GuardrailSpec::kLlamaGuard:
      return {v1::GUARDRAIL_ACTION_WITHHOLD, v1::GUARDRAIL_ACTION_BLOCK};
    case v1::GuardrailSpec::kWebhook:
    case v1::GuardrailSpec::kRegexBlock:
    case v1::GuardrailSpec::kPromptInjection:
      return {v1::GUARDRAIL_ACTION_BLOCK, v1::GUARDRAIL_ACTION_WITHHOLD};
    case v1::GuardrailSpec::kLlmJudge:
    case v1::GuardrailSpec::kLengthLimit:
      return {v1::GUARDRAIL_ACTION_BLOCK};
    case v1::GuardrailSpec::kPiiRedact:
      return {v1::GUARDRAIL_ACTION_REDACT};
    case v1::GuardrailSpec::kSystemPrompt:
    case v1::GuardrailSpec::CONFIG_NOT_SET:
      break;
  }
  return {};
}

// What the guardrail does with a finding, or would do if it were not a monitor.
inline v1::GuardrailAction EffectiveAction(const v1::GuardrailSpec& spec) {
  if (spec.action() != v1::GUARDRAIL_ACTION_UNSPECIFIED && spec.action() != v1::GUARDRAIL_ACTION_MONITOR) {
    return spec.action();
  }
  const std::vector<v1::GuardrailAction> actions = ActionsOf(spec.config_case());
  return actions.empty() ? v1::GUARDRAIL_ACTION_UNSPECIFIED : actions.front();
}

inline std::string ActionName(v1::GuardrailAction action) {
  const std::string& name = v1::GuardrailAction_Name(action);
  return absl::AsciiStrToLower(name.substr(name.rfind('_') + 1));
}

// Whether the type is one of those that GuardrailSpec declares up to `webhook`.
inline bool HasOriginalType(const v1::GuardrailSpec& spec) {
  return spec.config_case() <= v1::GuardrailSpec::kWebhook;
}

}  // namespace aurora::fields
