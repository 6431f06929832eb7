#include "dataplane/guardrails/config/convert.h"

#include <algorithm>
#include <cstring>
#include <vector>

#include "aurora/v1/policy.pb.h"
#include "dataplane/guardrails/engine/injection.h"
#include "dataplane/guardrails/pii/pii.h"
#include "shared/base/status.h"
#include "shared/crypto/sha256.h"
#include "shared/fields/guardrail_types.h"

namespace aurora::guardspec {
namespace {

uint8_t EntitiesOf(const aurora::v1::PiiRedactConfig& config) {
  uint8_t mask = 0;
  for (const std::string& name : config.entities()) {
    const auto* const entity = std::find_if(pii::kEntities.begin(), pii::kEntities.end(),
                                            [&name](pii::Entity one) { return name == pii::NameOf(one); });
    if (entity == pii::kEntities.end()) {
      return pii::kAllEntities;  // a newer version knows more kinds
    }
    mask = static_cast<uint8_t>(mask | *entity);
  }
  return mask == 0 ? pii::kAllEntities : mask;
}

guard::PromptMode ModeOf(aurora::v1::SystemPromptMode mode) {
  switch (mode) {
    case aurora::v1::SYSTEM_PROMPT_MODE_PREPEND:
      return guard::PromptMode::kPrepend;
    case aurora::v1::SYSTEM_PROMPT_MODE_APPEND:
      return guard::PromptMode::kAppend;
    case aurora::v1::SYSTEM_PROMPT_MODE_REPLACE:
      return guard::PromptMode::kReplace;
    default:
      return guard::PromptMode::kInject;
  }
}

guard::Action ActionOf(const aurora::v1::GuardrailSpec& spec) {
  switch (fields::EffectiveAction(spec)) {
    case aurora::v1::GUARDRAIL_ACTION_REDACT:
      return guard::Action::kRedact;
    case aurora::v1::GUARDRAIL_ACTION_WITHHOLD:
      return guard::Action::kWithhold;
    default:
      return guard::Action::kBlock;
  }
}

guard::Files FilesOf(const aurora::v1::GuardrailSpec& spec) {
  switch (spec.files()) {
    case aurora::v1::GUARDRAIL_FILES_UNSPECIFIED:
      return fields::HasOriginalType(spec) && ActionOf(spec) != guard::Action::kWithhold ? guard::Files::kAsOnError
                                                                                         : guard::Files::kWithhold;
    case aurora::v1::GUARDRAIL_FILES_ALLOW:
      return guard::Files::kAllow;
    case aurora::v1::GUARDRAIL_FILES_WITHHOLD:
      return guard::Files::kWithhold;
    default:
      return guard::Files::kBlock;
  }
}

template <class Config>
bool Restores(const Config& config, const guard::Guardrail& guardrail) {
  return (!config.has_restore() || config.restore()) && guardrail.action == guard::Action::kRedact && guardrail.input;
}

detect::Settings DetectorSettingsOf(const aurora::v1::SensitiveDataConfig& config) {
  detect::Settings settings;
  settings.entities.assign(config.entities().begin(), config.entities().end());
  settings.allow.assign(config.allow().begin(), config.allow().end());
  for (const aurora::v1::SensitivePattern& pattern : config.patterns()) {
    settings.patterns.push_back({pattern.name(), pattern.pattern()});
  }
  return settings;
}

// Scopes are "/", "provider/" and "provider/model", each with "#/user/path" behind it or not.
guard::Workflow ScopeOf(std::string_view scope) {
  guard::Workflow out;
  const size_t mark = std::min(scope.find('#'), scope.size());
  const std::string_view selector = scope.substr(0, mark);
  const size_t slash = std::min(selector.find('/'), selector.size());
  out.provider = selector.substr(0, slash);
  out.model = selector.substr(std::min(slash + 1, selector.size()));
  out.user_path = scope.substr(std::min(mark + 1, scope.size()));
  return out;
}

// Whoever is refused must know how much to take away.
std::string WhatIsAllowed(int64_t characters, int64_t messages) {
  const auto count = [](int64_t number, std::string_view what) {
    return number <= 0 ? "" : std::to_string(number) + " " + std::string(what) + (number == 1 ? "" : "s");
  };
  const std::string text = count(characters, "character");
  const std::string all = text + (characters > 0 && messages > 0 ? " and " : "") + count(messages, "message");
  return "No more than " + all + " may be sent";
}

// Requires: `out` has its direction and its action.
guard::Type ConvertConfig(const aurora::v1::GuardrailSpec& proto, guard::Guardrail& out) {
  switch (proto.config_case()) {
    case aurora::v1::GuardrailSpec::kSensitiveData:
      out.detector = detect::Detector::Compile(DetectorSettingsOf(proto.sensitive_data()));
      out.restore = Restores(proto.sensitive_data(), out);
      out.message = proto.sensitive_data().message();
      return guard::Type::kSensitiveData;
    case aurora::v1::GuardrailSpec::kPresidio:
      out.restore = Restores(proto.presidio(), out);
      return guard::Type::kRemote;
    case aurora::v1::GuardrailSpec::kBedrockGuardrail:
      out.restore = Restores(proto.bedrock_guardrail(), out);
      return guard::Type::kRemote;
    case aurora::v1::GuardrailSpec::kOpenaiModeration:
    case aurora::v1::GuardrailSpec::kLlamaGuard:
      return guard::Type::kRemote;
    case aurora::v1::GuardrailSpec::kSystemPrompt:
      out.text = proto.system_prompt().text();
      out.mode = ModeOf(proto.system_prompt().mode());
      return guard::Type::kSystemPrompt;
    case aurora::v1::GuardrailSpec::kRegexBlock:
      out.patterns.assign(proto.regex_block().patterns().begin(), proto.regex_block().patterns().end());
      for (size_t i = 0; i < out.patterns.size(); ++i) {
        out.rules.push_back("patterns[" + std::to_string(i) + "]");
      }
      out.ignore_case = proto.regex_block().case_insensitive();
      out.message = proto.regex_block().message();
      return guard::Type::kRegexBlock;
    case aurora::v1::GuardrailSpec::kPiiRedact:
      out.entities = EntitiesOf(proto.pii_redact());
      out.replacement = proto.pii_redact().replacement();
      out.restore = proto.pii_redact().restore();
      return guard::Type::kPiiRedact;
    case aurora::v1::GuardrailSpec::kLengthLimit:
      out.characters_max = proto.length_limit().max_characters();
      out.messages_max = proto.length_limit().max_messages();
      out.message = WhatIsAllowed(out.characters_max, out.messages_max);
      return guard::Type::kLengthLimit;
    case aurora::v1::GuardrailSpec::kLlmJudge:
      out.model = proto.llm_judge().model();
      out.text = proto.llm_judge().prompt();
      out.timeout = proto.llm_judge().timeout_ms() > 0 ? Duration::Millis(proto.llm_judge().timeout_ms()) : out.timeout;
      return guard::Type::kLlmJudge;
    case aurora::v1::GuardrailSpec::kPromptInjection:
      out.patterns =
          guard::InjectionPatterns({proto.prompt_injection().rules().begin(), proto.prompt_injection().rules().end()});
      for (const std::string& pattern : out.patterns) {
        out.rules.emplace_back(guard::InjectionRuleOf(pattern));
      }
      out.ignore_case = out.spares_system = true;
      out.message = proto.prompt_injection().message();
      return guard::Type::kRegexBlock;
    case aurora::v1::GuardrailSpec::kWebhook:
      return guard::Type::kWebhook;
    case aurora::v1::GuardrailSpec::CONFIG_NOT_SET:  // a type that this version does not know
      break;
  }
  return guard::Type::kUnknown;
}

uint64_t IdentityOf(aurora::v1::GuardrailSpec spec) {
  spec.clear_created_at();
  spec.clear_updated_at();
  spec.clear_direction();
  spec.clear_enabled();
  spec.clear_on_error();
  spec.clear_order();
  spec.clear_user_path();
  uint64_t identity = 0;
  std::memcpy(&identity, crypto::Sha256Of(spec.SerializeAsString()).data(), sizeof identity);
  return identity;
}

}  // namespace

absl::StatusOr<guard::Guardrail> ConvertGuardrail(std::string_view spec, const RemoteEnvironment& environment) {
  aurora::v1::GuardrailSpec proto;
  if (!proto.ParseFromArray(spec.data(), static_cast<int>(spec.size()))) {
    return InvalidArgument("Guardrail: the stored bytes do not parse");
  }
  guard::Guardrail out;
  out.name = proto.name();
  out.input = proto.direction() != aurora::v1::GUARDRAIL_DIRECTION_OUTPUT;
  out.output = proto.direction() == aurora::v1::GUARDRAIL_DIRECTION_OUTPUT ||
               proto.direction() == aurora::v1::GUARDRAIL_DIRECTION_BOTH;
  out.enabled = !proto.has_enabled() || proto.enabled();
  out.block_on_error = proto.on_error() != aurora::v1::GUARDRAIL_ON_ERROR_ALLOW;
  out.order = proto.order();
  out.user_path = proto.user_path();
  ConvertRemote(proto, environment, out);
  out.action = ActionOf(proto);
  out.monitor = proto.action() == aurora::v1::GUARDRAIL_ACTION_MONITOR;
  out.identity = IdentityOf(proto);
  out.files = FilesOf(proto);
  out.type = ConvertConfig(proto, out);
  return out;
}

absl::StatusOr<guard::Workflow> ConvertWorkflow(std::string_view scope, std::string_view spec,
                                                const std::map<std::string, std::string, std::less<>>& versions) {
  aurora::v1::WorkflowScopeSpec active;
  if (!active.ParseFromArray(spec.data(), static_cast<int>(spec.size()))) {
    return InvalidArgument("WorkflowScope: the stored bytes do not parse");
  }
  guard::Workflow out = ScopeOf(scope);
  const auto found = versions.find(active.active_id());
  aurora::v1::WorkflowSpec proto;
  if (found == versions.end() || !proto.ParseFromArray(found->second.data(), static_cast<int>(found->second.size()))) {
    out.refs = {"of version " + active.active_id()};
    return out;
  }
  out.name = proto.name();
  const aurora::v1::WorkflowFeatures& features = proto.features();
  out.guardrails = features.has_guardrails() ? features.guardrails() : !proto.guardrails().empty();
  out.usage = !features.has_usage() || features.usage();
  out.fallback = !features.has_fallback() || features.fallback();
  out.cache = !features.has_cache() || features.cache();
  out.budget = !features.has_budget() || features.budget();
  out.audit = features.keeps_texts();
  std::vector<const aurora::v1::WorkflowGuardrail*> refs;
  for (const aurora::v1::WorkflowGuardrail& ref : proto.guardrails()) {
    refs.push_back(&ref);
  }
  std::stable_sort(refs.begin(), refs.end(), [](const auto* a, const auto* b) { return a->step() < b->step(); });
  for (const aurora::v1::WorkflowGuardrail* ref : refs) {
    out.refs.push_back(ref->ref());
  }
  out.exempt.assign(proto.exempt_guardrails().begin(), proto.exempt_guardrails().end());
  return out;
}

}  // namespace aurora::guardspec
