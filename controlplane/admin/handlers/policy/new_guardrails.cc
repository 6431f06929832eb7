#include "controlplane/admin/handlers/policy/new_guardrails.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/rules.h"
#include "controlplane/policy/store/values.h"
#include "shared/base/status.h"
#include "shared/fields/stored_form.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// "" and "/" both stand for all users.
bool IsAtOrBelow(const std::string& path, const std::string& above) {
  return above.size() <= 1 || path == above || path.starts_with(above + "/");
}

// Whether `other` applies in the place of `workflow` to all requests at or below `path`.
bool Supersedes(const v1::WorkflowSpec& other, const v1::WorkflowSpec& workflow, const std::string& path) {
  const bool is_deeper = other.user_path().size() > workflow.user_path().size() && IsAtOrBelow(path, other.user_path());
  const bool has_provider = other.provider().empty() || other.provider() == workflow.provider();
  const bool has_model = other.model().empty() || other.model() == workflow.model();
  return is_deeper && has_provider && has_model;
}

// Whether the list of this workflow takes the place of the guardrail for some request, without a word about it.
bool Shadows(const v1::WorkflowSpec& workflow, const v1::GuardrailSpec& guardrail, const Workflows& all) {
  const std::string& path = guardrail.user_path();
  const bool overlaps = IsAtOrBelow(path, workflow.user_path()) || IsAtOrBelow(workflow.user_path(), path);
  if (workflow.guardrails().empty() || !overlaps) {
    return false;
  }
  if (std::ranges::contains(workflow.guardrails(), guardrail.name(), &v1::WorkflowGuardrail::ref) ||
      std::ranges::contains(workflow.exempt_guardrails(), guardrail.name())) {
    return false;
  }
  return std::ranges::none_of(all, [&](const v1::WorkflowSpec& other) { return Supersedes(other, workflow, path); });
}

std::vector<std::string> ShadowingScopes(const v1::GuardrailSpec& guardrail, const Workflows& workflows) {
  std::vector<std::string> scopes;
  for (const v1::WorkflowSpec& workflow : workflows) {
    if (Shadows(workflow, guardrail, workflows)) {
      scopes.push_back(kinds::WorkflowRules::Id(workflow));
    }
  }
  std::ranges::sort(scopes);
  return scopes;
}

std::optional<v1::GuardrailSpec> GuardrailOf(const std::optional<std::string>& stored) {
  v1::GuardrailSpec spec;
  const bool parses = stored.has_value() && spec.ParseFromString(fields::FromStoredForm(schema::kGuardrail, *stored));
  return parses ? std::optional(std::move(spec)) : std::nullopt;
}

absl::Status CheckStoredValues(const std::optional<std::string>& old_value, const std::optional<std::string>& value,
                               const Workflows& before, const Workflows& after) {
  const std::optional<v1::GuardrailSpec> old = GuardrailOf(old_value);
  const std::optional<v1::GuardrailSpec> guardrail = GuardrailOf(value);
  return guardrail.has_value() ? CheckNotShadowed(old.has_value() ? &*old : nullptr, *guardrail, before, after)
                               : absl::OkStatus();
}

}  // namespace

absl::StatusOr<Workflows> ReadActiveWorkflows(store::Reader& reader) {
  std::vector<std::string> ids;
  const auto add_id = [&ids](std::string_view /*scope*/, std::string_view value) {
    if (v1::WorkflowScopeSpec scope; scope.ParseFromString(std::string(value))) {
      ids.push_back(scope.active_id());
    }
    return true;
  };
  AURORA_RETURN_IF_ERROR(store::VisitAllValues(reader, schema::kWorkflowScope, add_id));

  Workflows workflows;
  for (const std::string& id : ids) {
    const absl::StatusOr<store::Entry> version = reader.Get(schema::kWorkflow, id);
    AURORA_RETURN_IF_ERROR(absl::IsNotFound(version.status()) ? absl::OkStatus() : version.status());
    if (v1::WorkflowSpec spec; version.ok() && version->resolved && spec.ParseFromString(*version->resolved)) {
      workflows.push_back(std::move(spec));
    }
  }
  return workflows;
}

absl::Status CheckStatesRoles(const v1::GuardrailSpec* old, const v1::GuardrailSpec& guardrail) {
  const auto lacks_roles = [](const v1::GuardrailSpec& spec) {
    return spec.has_presidio() && spec.presidio().roles().empty();
  };
  if (!lacks_roles(guardrail) || (old != nullptr && lacks_roles(*old))) {
    return absl::OkStatus();
  }
  return kinds::Bad("config.roles",
                    "is required; [system, user, assistant, tool] checks all messages, and [user] skips system prompts "
                    "and tool results, which suits only coding agents");
}

absl::Status CheckNotShadowed(const v1::GuardrailSpec* old, const v1::GuardrailSpec& guardrail, const Workflows& before,
                              const Workflows& after) {
  constexpr size_t kScopesShown = 10;
  const std::vector<std::string> at_first = ShadowingScopes(guardrail, before);
  const std::vector<std::string> known = old == nullptr ? std::vector<std::string>() : ShadowingScopes(*old, before);
  std::vector<std::string> scopes = ShadowingScopes(guardrail, after);
  std::erase_if(scopes, [&](const std::string& scope) {
    return !std::ranges::binary_search(at_first, scope) || std::ranges::binary_search(known, scope);
  });
  if (scopes.empty()) {
    return absl::OkStatus();
  }

  const size_t count = scopes.size();
  scopes.resize(std::min(count, kScopesShown));
  const std::string names =
      absl::StrCat("\"", absl::StrJoin(scopes, "\", \""), "\"",
                   count > kScopesShown ? absl::StrCat(" and ", count - kScopesShown, " more") : "");
  return kinds::Bad(old == nullptr ? "name" : "user_path",
                    absl::StrCat("guardrail ", kinds::Quote(guardrail.name()), " would not run where the ",
                                 count == 1 ? "workflow " : "workflows ", names, count == 1 ? " lists" : " list",
                                 " other guardrails; add it to guardrails there in the same file, or first add it to "
                                 "exempt_guardrails, or replace that list by exempt_guardrails"));
}

absl::Status CheckNotShadowed(const store::Entry* old, const store::Entry& written, const Workflows& before,
                              const Workflows& after) {
  return CheckStoredValues(old == nullptr ? std::nullopt : old->resolved, written.resolved, before, after);
}

store::Edit RejectShadowedGuardrail(store::Edit edit) {
  return
      [edit = std::move(edit)](const store::EditContext& context) -> absl::StatusOr<std::optional<replication::Write>> {
        AURORA_ASSIGN_OR_RETURN(std::optional<replication::Write> write, edit(context));
        if (write.has_value()) {
          AURORA_ASSIGN_OR_RETURN(const Workflows workflows, ReadActiveWorkflows(context.reader));
          AURORA_RETURN_IF_ERROR(CheckStoredValues(context.current.resolved, write->spec, workflows, workflows));
        }
        return write;
      };
}

}  // namespace aurora::admin
