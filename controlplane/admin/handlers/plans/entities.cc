#include "controlplane/admin/handlers/plans/entities.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/handlers/edits/moves.h"
#include "controlplane/admin/handlers/policy/plan.h"
#include "controlplane/admin/handlers/policy/precondition.h"
#include "controlplane/changes/history/history.h"
#include "shared/base/status.h"
#include "shared/fields/fields.h"
#include "shared/json/parse.h"
#include "shared/policyfile/form.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// `path` is such as "targets.weight". The alternatives of a oneof have the same name in it.
fields::Planned PlannedOf(const fields::MessageRule* message, std::string_view path) {
  if (message == nullptr) {
    return fields::Planned::kNotEvaluated;
  }
  const std::string_view member = path.substr(0, path.find('.'));
  const std::string_view rest = path.substr(std::min(member.size() + 1, path.size()));

  for (const fields::FieldRule& field : message->fields) {
    if (field.member() != member) {
      continue;
    }
    const bool is_declared_here = field.planned != fields::Planned::kNotEvaluated;
    const fields::Planned planned = is_declared_here ? field.planned : PlannedOf(field.message, rest);
    if (planned != fields::Planned::kNotEvaluated) {
      return planned;
    }
  }
  return fields::Planned::kNotEvaluated;
}

// Adds the paths of the values that are set in `value`, without the indexes of lists.
void AddSetFields(const std::string& path, const nlohmann::ordered_json& value, std::set<std::string>& out) {
  if (value.is_structured()) {
    for (const auto& [name, member] : value.items()) {
      AddSetFields(value.is_object() ? absl::StrCat(path, ".", name) : path, member, out);
    }
  } else if (!value.is_null() && value != false && value != 0 && value != std::string()) {
    out.insert(path);
  }
}

std::string WithoutIndexes(std::string path) {
  for (size_t open = path.find('['); open != std::string::npos; open = path.find('[')) {
    path.erase(open, path.find(']', open) - open + 1);
  }
  return path;
}

void DescribeFields(const std::vector<policyfile::Change>& changes, v1::PlannedEntity& out) {
  std::set<std::string> paths;
  for (const policyfile::Change& change : changes) {
    const std::string path = WithoutIndexes(change.field);
    std::set<std::string> within;
    AddSetFields(path, change.before, within);
    AddSetFields(path, change.after, within);
    if (within.empty() && out.result() == "changed") {  // such as from no list to an empty one
      within.insert(path);
    }
    paths.merge(within);
  }

  for (const std::string& field : paths) {
    const fields::Planned planned = PlannedOf(fields::FindKind(out.kind()), field);
    if (planned == fields::Planned::kExact) {
      out.add_exact(field);
    } else if (planned == fields::Planned::kEstimated) {
      out.add_estimated(field);
    } else if (field != "source") {  // The node sets it.
      out.add_not_evaluated(field);
    }
  }
}

// The warnings of a write, by kind and name. Those of a write of one entity are under the empty names.
using WarningsByEntity = std::map<std::pair<std::string, std::string>, std::vector<std::string>>;

WarningsByEntity WarningsIn(const google::protobuf::Message& response) {
  WarningsByEntity warnings;
  if (const auto* const applied = google::protobuf::DynamicCastToGenerated<v1::ApplyResponse>(&response)) {
    for (const v1::AppliedDocument& one : applied->documents()) {
      warnings[{one.kind(), one.name()}].assign(one.warnings().begin(), one.warnings().end());
    }
  } else {
    warnings[{}] = protojson::ToJson(response).value("warnings", std::vector<std::string>());
  }
  return warnings;
}

// A target that this write breaks is a problem. One that was broken before does not hold up other edits.
bool IsAboutNewTarget(const std::string& warning, const std::vector<policyfile::Change>& changes) {
  return warning.starts_with("targets[") && warning.find("].model: ") != std::string::npos &&
         std::ranges::any_of(changes, [&](const policyfile::Change& one) { return warning.starts_with(one.field); });
}

nlohmann::ordered_json ShownVersion(const RehearsedRow::Version& version) {
  return ParseOrderedJson(version.shown.empty() ? "{}" : version.shown);
}

std::vector<policyfile::Change> DescribeEntity(const RehearsedRow& row, v1::PlannedEntity& out) {
  out.set_kind(row.kind == schema::kWorkflowScope ? std::string(schema::kWorkflow) : row.kind);
  out.set_name(row.id);
  out.set_result(row.before.shown.empty() ? "created" : row.after.shown.empty() ? "deleted" : "changed");
  out.set_etag(row.before.shown.empty() ? "" : EntityTag(row.before.shown));
  std::vector<policyfile::Change> changes = policyfile::ChangesOf(ShownVersion(row.before), ShownVersion(row.after));
  DescribeFields(changes, out);
  return changes;
}

void DescribeUndo(std::span<const RehearsedRow> rows, const v1::UndoChangeResponse& undo,
                  v1::PlanChangeResponse& plan) {
  plan.set_undoes(undo.undone().id());
  *plan.mutable_warnings() = undo.warnings();
  for (const v1::ChangedEntity& entity : undo.restored_secrets()) {
    AddPlanProblem(entity.kind(), entity.name(),
                   "a secret that was replaced would be in use again; do not undo this if it has leaked", plan);
    plan.set_restores_secrets(true);
  }

  const auto is_enabled = [](const RehearsedRow::Version& key) { return ShownVersion(key).value("enabled", false); };
  for (const RehearsedRow& row : rows) {
    if (row.kind == schema::kAuthKey && !is_enabled(row.before) && is_enabled(row.after)) {
      AddPlanProblem(row.kind, row.id, "it would work again; keep it disabled if its secret has leaked", plan);
    }
  }
}

void DescribeRestore(const v1::RestoreBackupResponse& restore, v1::PlanChangeResponse& plan) {
  constexpr int kNamedMax = 20;
  for (const v1::ChangedEntity& kept : restore.kept() | std::views::take(kNamedMax)) {
    plan.add_warnings(absl::StrCat(kept.kind(), " ", kept.name(), " stays: ", kept.permanent()));
  }
  if (restore.kept_count() > kNamedMax) {
    plan.add_warnings(absl::StrCat(restore.kept_count() - kNamedMax, " more entities stay"));
  }
}

void CheckSizeForUndo(std::span<const RehearsedRow> rows, v1::PlanChangeResponse& plan) {
  size_t bytes = 0;
  for (const RehearsedRow& row : rows) {
    bytes += row.id.size() + row.before.value.value_or("").size();
    if (bytes > changes::kRecordBytesMax) {
      AddPlanProblem(row.kind, row.id, "the change is too large to be undone as a whole; split it", plan);
      return;
    }
  }
}

}  // namespace

void AddPlanProblem(std::string_view kind, const std::string& name, const std::string& message,
                    v1::PlanChangeResponse& plan) {
  v1::PlanProblem& problem = *plan.add_problems();
  problem.set_kind(std::string(kind));
  problem.set_name(name);
  problem.set_message(message);
}

void DescribeEntities(std::span<const RehearsedRow> rows, const google::protobuf::Message& response,
                      v1::PlanChangeResponse& plan) {
  const bool from_file = response.GetDescriptor() == v1::ApplyResponse::descriptor();
  CheckSizeForUndo(rows, plan);
  WarningsByEntity warnings;
  if (const auto* const undo = google::protobuf::DynamicCastToGenerated<v1::UndoChangeResponse>(&response)) {
    DescribeUndo(rows, *undo, plan);
  } else if (const auto* restore = google::protobuf::DynamicCastToGenerated<v1::RestoreBackupResponse>(&response)) {
    DescribeRestore(*restore, plan);
  } else {
    warnings = WarningsIn(response);
  }

  for (const RehearsedRow& row : rows) {
    if (row.kind == schema::kWorkflow) {
      continue;  // The row of its scope describes it.
    }
    v1::PlannedEntity& entity = *plan.add_entities();
    const std::vector<policyfile::Change> changes = DescribeEntity(row, entity);
    if (row.kind == schema::kGuardrail && entity.result() != "deleted" && !entity.not_evaluated().empty()) {
      plan.add_unknown("Guardrail " + row.id + ": its effect on real prompts, beyond what it has found as a monitor");
    }
    // The warnings of another write are about its first row.
    for (const std::string& warning : std::exchange(from_file ? warnings[{entity.kind(), row.id}] : warnings[{}], {})) {
      if (IsAboutNewTarget(warning, changes) || warning.starts_with(kOldNameInUse)) {
        AddPlanProblem(row.kind, row.id, warning, plan);
      } else {
        plan.add_warnings(absl::StrCat(entity.kind(), " ", row.id, ": ", warning));
      }
    }
  }
}

}  // namespace aurora::admin
