#include "controlplane/changes/undo/revert.h"

#include <algorithm>
#include <initializer_list>

#include "aurora/v1/policy.pb.h"
#include "controlplane/changes/undo/restore.h"
#include "shared/schema/kinds.h"

namespace aurora::changes {
namespace {

bool ChangesOnly(const v1::ChangedRow& row, std::initializer_list<std::string_view> fields) {
  return std::all_of(row.fields().begin(), row.fields().end(),
                     [fields](const std::string& field) { return std::ranges::count(fields, field) > 0; });
}

v1::WorkflowSpec ActiveWorkflow(const std::string& scope_value, const RevertFacts& facts) {
  v1::WorkflowScopeSpec scope;
  scope.ParseFromString(scope_value);
  v1::WorkflowSpec workflow;
  workflow.ParseFromString(facts.value_of(schema::kWorkflow, scope.active_id()).value_or(""));
  return workflow;
}

bool Lists(const v1::WorkflowSpec& workflow, const std::string& guardrail) {
  return std::any_of(workflow.guardrails().begin(), workflow.guardrails().end(),
                     [&guardrail](const v1::WorkflowGuardrail& listed) { return listed.ref() == guardrail; });
}

// Without a new scope, its requests fall to another one. Which that is depends on the request, so all are considered.
bool AnotherScopeExempts(const std::string& id, const RevertFacts& facts) {
  return std::ranges::any_of(facts.scopes, [&](const std::string& other) {
    const v1::WorkflowSpec workflow = ActiveWorkflow(facts.value_of(schema::kWorkflowScope, other).value_or(""), facts);
    const v1::WorkflowFeatures& features = workflow.features();
    return other != id &&
           ((features.has_budget() && !features.budget()) || (features.has_usage() && !features.usage()) ||
            (features.has_guardrails() && !features.guardrails()) || !workflow.exempt_guardrails().empty());
  });
}

// Whether the dead guardrail is the only protection that the change has added to the scope.
bool AddsOnlyDeadGuardrail(const v1::ChangedRow& scope, const RevertFacts& facts) {
  const v1::WorkflowSpec before = ActiveWorkflow(scope.before(), facts);
  const v1::WorkflowSpec after = ActiveWorkflow(facts.value_of(scope.kind(), scope.id()).value_or(""), facts);
  const auto stays = [&](const v1::WorkflowGuardrail& listed) {
    return listed.ref() == facts.dead_guardrail || Lists(before, listed.ref());
  };
  return Lists(after, facts.dead_guardrail) &&
         std::ranges::equal(before.exempt_guardrails(), after.exempt_guardrails()) &&
         std::all_of(after.guardrails().begin(), after.guardrails().end(), stays) &&
         (scope.has_before() ? before.features().SerializeAsString() == after.features().SerializeAsString()
                             : !AnotherScopeExempts(scope.id(), facts));
}

// A disabled Model is the way to ban one that a provider lists.
bool BansModel(const v1::ChangedRow& row, const RevertFacts& facts) {
  const std::optional<std::string> value = facts.value_of(row.kind(), row.id());
  v1::ModelSpec model;
  return value.has_value() && model.ParseFromString(*value) && !model.enabled();
}

// Disabling a provider, or leaving models out of its list, is a way to deny them.
bool WithdrawsModels(const v1::ChangedRow& row, const RevertFacts& facts) {
  v1::ProviderSpec before;
  v1::ProviderSpec after;
  before.ParseFromString(row.before());
  after.ParseFromString(facts.value_of(row.kind(), row.id()).value_or(""));
  const auto is_gone = [&after](const std::string& model) {
    return std::find(after.models().begin(), after.models().end(), model) == after.models().end();
  };
  const bool narrowed =
      !after.models().empty() &&
      (before.models().empty() || std::any_of(before.models().begin(), before.models().end(), is_gone));
  return before.enabled() && (!after.enabled() || narrowed);
}

bool LoosensNothing(const v1::ChangedRow& row, const RevertFacts& facts) {
  const std::string& kind = row.kind();
  if (kind == schema::kProvider) {
    return !HasField(row, "share_objects") && !HasField(row, "deny_unowned_objects") &&
           !HasField(row, "client_credential") && !HasField(row, "only_in_regions") &&
           !HasField(row, "forward_headers") && !HasField(row, "self_hosted") && !WithdrawsModels(row, facts);
  }
  if (kind == schema::kModel) {
    return !BansModel(row, facts);
  }
  if (kind == schema::kMcpServer) {
    return row.action() == "changed" && ChangesOnly(row, {"url", "token_url", "header", "ca_file", "timeouts"});
  }
  if (kind == schema::kGuardrail) {
    return row.id() == facts.dead_guardrail && !HasField(row, "on_error");
  }
  if (kind == schema::kWorkflowScope) {
    return AddsOnlyDeadGuardrail(row, facts);
  }
  return kind == schema::kAlias || kind == schema::kCapacity;
}

}  // namespace

std::string_view WhyNotRevert(const v1::ChangedRow& row, const RevertFacts& facts) {
  if (!LoosensNothing(row, facts)) {
    return "a revert could loosen a guardrail, an access rule or a budget";
  }
  return row.replaces_secret() ? "a revert would restore a replaced secret" : "";
}

}  // namespace aurora::changes
