// Workflow: versions that say which features and guardrails apply to a scope. WorkflowScope: the active version of a
// scope.
#include <algorithm>

#include "controlplane/policy/kinds/declared.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/rules.h"
#include "controlplane/policy/kinds/validate.h"
#include "shared/base/status.h"

namespace aurora::kinds {
namespace {

constexpr std::string_view kScopes =
    "allowed are /, provider/ and provider/model, each optionally followed by #/user/path";

struct Scope {
  std::string provider;
  std::string model;
  std::string user_path;
};

absl::StatusOr<Scope> ParseScope(std::string_view text) {
  Scope scope;
  const size_t mark = text.find('#');
  const std::string_view selector = text.substr(0, mark);
  if (mark != std::string_view::npos) {
    scope.user_path = text.substr(mark + 1);
  }
  const size_t slash = selector.find('/');
  if (slash == std::string_view::npos || (mark != std::string_view::npos && scope.user_path.empty())) {
    return Bad("scope", Quote(text) + " is not a scope; " + std::string(kScopes));
  }
  scope.provider = selector.substr(0, slash);
  scope.model = selector.substr(slash + 1);
  return scope;
}

absl::Status CheckFeatures(const v1::WorkflowSpec& spec) {
  const v1::WorkflowFeatures& f = spec.features();
  if (!f.guardrails() && !spec.guardrails().empty()) {
    return Bad("features.guardrails", "is false, but guardrails are listed; allowed are true, or an empty list");
  }
  for (int i = 0; i < spec.exempt_guardrails_size(); ++i) {
    if (std::ranges::contains(spec.guardrails(), spec.exempt_guardrails(i), &v1::WorkflowGuardrail::ref)) {
      return Bad(Indexed("exempt_guardrails", i),
                 Quote(spec.exempt_guardrails(i)) + " is also in guardrails; remove it from one of the two");
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status Validate(const v1::WorkflowSpec& spec) {
  if (!spec.model().empty() && spec.provider().empty()) {
    return Bad("provider", "is required with a model");
  }
  AURORA_RETURN_IF_ERROR(CheckDeclared(spec));
  return CheckFeatures(spec);
}

absl::Status Validate(const v1::WorkflowScopeSpec& spec) {
  AURORA_RETURN_IF_ERROR(ParseScope(spec.scope()).status());
  return spec.active_id().empty() ? Bad("active_id", "is required")
                                  : CheckText("active_id", spec.active_id(), kNameBytesMax);
}

absl::Status WorkflowRules::Complete(std::string_view name, int64_t, Spec* spec) {
  if (name.empty()) {
    name = spec->scope();  // a body that was read from the API contains its scope
  }
  if (!name.empty()) {
    AURORA_ASSIGN_OR_RETURN(const Scope scope, ParseScope(name));
    AURORA_RETURN_IF_ERROR(TakeName("provider", scope.provider, spec->mutable_provider()));
    AURORA_RETURN_IF_ERROR(TakeName("model", scope.model, spec->mutable_model()));
    AURORA_RETURN_IF_ERROR(TakeName("user_path", scope.user_path, spec->mutable_user_path()));
  }
  if (spec->user_path() == "/") {
    spec->clear_user_path();  // all users
  }
  if (!name.empty() && Id(*spec) != name) {
    return Bad("scope", Quote(name) + " is not the scope of this workflow, which is " + Quote(Id(*spec)));
  }
  spec->clear_id();
  spec->clear_scope();
  spec->clear_active();
  v1::WorkflowFeatures* f = spec->mutable_features();
  f->set_cache(!f->has_cache() || f->cache());
  f->set_audit(f->audit());  // texts are kept only if somebody asks for it
  f->set_keeps_texts(f->audit());
  f->set_usage(!f->has_usage() || f->usage());
  f->set_budget(!f->has_budget() || f->budget());
  f->set_guardrails(!f->has_guardrails() || f->guardrails());
  f->set_fallback(!f->has_fallback() || f->fallback());
  if (f->budget() && !f->usage()) {
    f->clear_budget();  // Absent means on too. Stored rows have this form, so an unchanged document equals its row.
  }
  if (!OffByOldDefault(*spec).empty()) {
    f->clear_audit();  // marks the row as written on purpose; `keeps_texts` holds the value
  }
  return absl::OkStatus();
}

std::vector<std::string_view> WorkflowRules::OffByOldDefault(const Spec& spec) {
  const v1::WorkflowFeatures& f = spec.features();
  std::vector<std::string_view> off;
  if (!f.has_audit()) {  // versions up to 0.2.0 stored it in every row
    return off;
  }
  if (!f.guardrails()) {
    off.emplace_back("guardrails");
  }
  if (!f.usage() && f.has_budget() && !f.budget()) {
    off.emplace_back("budget");
  }
  return off;
}

std::string WorkflowRules::Id(const Spec& spec) {
  std::string id = spec.provider() + "/" + spec.model();
  return spec.user_path().empty() ? id : id + "#" + spec.user_path();
}

}  // namespace aurora::kinds
