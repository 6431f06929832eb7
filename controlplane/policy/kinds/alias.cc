// Alias: a model name or a pattern, with its targets and rules.
#include <algorithm>

#include <nlohmann/json.hpp>

#include "controlplane/policy/kinds/declared.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/validate.h"
#include "shared/base/status.h"
#include "shared/json/parse.h"
#include "shared/provider/field_paths.h"

namespace aurora::kinds {
namespace {

absl::Status CheckExtraBody(const std::string& field, const std::string& text) {
  AURORA_RETURN_IF_ERROR(CheckJsonObject(field, text));
  const nlohmann::json json = ParseJson(text);
  for (const char* name : {"model", "stream", "stream_options"}) {
    if (json.contains(name)) {
      return Bad(field + "." + name, "is not allowed, because the client's request decides it");
    }
  }
  return absl::OkStatus();
}

absl::Status CheckDropFields(const std::string& target_field, const v1::AliasTarget& target) {
  for (int i = 0; i < target.drop_fields_size(); ++i) {
    if (const std::string problem = provider::CheckDroppedField(target.drop_fields(i)); !problem.empty()) {
      return Bad(target_field + "." + Indexed("drop_fields", i), Quote(target.drop_fields(i)) + " " + problem);
    }
  }
  return absl::OkStatus();
}

// This error lists the allowed characters, and that of a pattern does not.
absl::Status CheckUnlessPattern(const std::string& field, const std::string& name) {
  return name.find('*') == std::string::npos ? CheckName(field, name) : absl::OkStatus();
}

absl::Status CheckTargetName(const std::string& field, const std::string& model, const std::string& alias) {
  if (model.empty()) {
    return absl::OkStatus();  // CheckDeclared knows whether it is required.
  }
  AURORA_RETURN_IF_ERROR(CheckUnlessPattern(field, model));
  if (!alias.ends_with('*')) {
    if (model.ends_with('*')) {
      return Bad(field, Quote(model) + " has a *, which needs one in the alias's name, as in claude-*");
    }
    return absl::OkStatus();  // A target is always a model, so it may have the alias's own name.
  }

  // Clients choose the text that replaces the *, so it must not choose the provider.
  if (model.ends_with('*') && model.find('/') == std::string::npos) {
    return Bad(field, Quote(model) + " needs a provider before its *, as in openai/gpt-*");
  }
  return absl::OkStatus();
}

// `holder`: the alias or one of its rules. `prefix`: its path in errors.
template <class Holder>
absl::Status CheckAliasTargets(const std::string& prefix, const Holder& holder, const std::string& alias) {
  for (int i = 0; i < holder.targets_size(); ++i) {
    const v1::AliasTarget& target = holder.targets(i);
    const std::string field = prefix + Indexed("targets", i);
    AURORA_RETURN_IF_ERROR(CheckTargetName(field + ".model", target.model(), alias));
    AURORA_RETURN_IF_ERROR(CheckDropFields(field, target));
    if (target.has_extra_body()) {
      AURORA_RETURN_IF_ERROR(CheckExtraBody(field + ".extra_body", target.extra_body().text()));
    }
  }

  const auto is_idle = [](const v1::AliasTarget& target) { return target.has_weight() && target.weight() == 0; };
  if (!holder.targets().empty() && std::ranges::all_of(holder.targets(), is_idle)) {
    return Bad(prefix + "targets", "all have the weight 0, so none would serve; omit the weights for equal shares");
  }

  absl::Status status = CheckTargetName(prefix + "search_model", holder.search_model(), alias);
  const auto check_all = [&](std::string_view field, const auto& models) {
    for (int i = 0; i < models.size(); ++i) {
      status.Update(CheckTargetName(prefix + Indexed(field, i), models.Get(i), alias));
    }
  };
  check_all("context_window_fallbacks", holder.context_window_fallbacks());
  check_all("content_policy_fallbacks", holder.content_policy_fallbacks());
  return status;
}

absl::Status CheckAliasRule(const std::string& field, const v1::AliasRule& rule, const std::string& alias) {
  if (rule.user_path().empty() && rule.tag().empty() && rule.above_input_tokens() == 0) {
    return Bad(field, "has no condition; set user_path, tag or above_input_tokens");
  }
  if (rule.user_path().ends_with("/*")) {
    return Bad(field + ".user_path", Quote(rule.user_path()) + " needs no *, because a path covers all below it");
  }
  if (!rule.tag().empty()) {
    AURORA_RETURN_IF_ERROR(CheckTag(field + ".tag", rule.tag()));
  }
  return CheckAliasTargets(field + ".", rule, alias);
}

}  // namespace

absl::Status Validate(const v1::AliasSpec& spec) {
  AURORA_RETURN_IF_ERROR(CheckUnlessPattern("name", spec.name()));
  AURORA_RETURN_IF_ERROR(CheckAliasTargets("", spec, spec.name()));
  AURORA_RETURN_IF_ERROR(CheckDeclared(spec));
  for (int i = 0; i < spec.rules_size(); ++i) {
    AURORA_RETURN_IF_ERROR(CheckAliasRule(Indexed("rules", i), spec.rules(i), spec.name()));
  }
  return absl::OkStatus();
}

}  // namespace aurora::kinds
