#include "controlplane/admin/handlers/changes/written_fields.h"

#include <utility>

#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/policy/plan.h"
#include "shared/json/parse.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {

nlohmann::json WrittenFields(const Deps& deps, store::Reader& reader, const store::Entry& entry, std::string shown) {
  if (v1::WorkflowScopeSpec scope;
      entry.kind == schema::kWorkflowScope && scope.ParseFromString(entry.resolved.value_or(""))) {
    const absl::StatusOr<store::Entry> version = GetLive(reader, schema::kWorkflow, scope.active_id());
    shown = version.ok() ? ShowRow(deps.entity_kinds, schema::kWorkflow, reader, *version).value_or("") : "";
  }
  nlohmann::json fields = ParseJson(entry.kind == schema::kApplySet ? "" : shown);
  if (!fields.is_object()) {
    return nlohmann::json::object();
  }
  for (const char* const name : {"id", "active", "created_at", "updated_at"}) {
    fields.erase(name);
  }
  return fields;
}

std::set<std::string> DifferingFields(const nlohmann::json& before, const nlohmann::json& after) {
  std::set<std::string> names;
  for (const auto& [one, other] : {std::pair(&before, &after), std::pair(&after, &before)}) {
    for (auto field = one->begin(); field != one->end() && !other->empty(); ++field) {
      if (!other->contains(field.key()) || (*other)[field.key()] != field.value()) {
        names.insert(field.key());
      }
    }
  }
  return names;
}

}  // namespace aurora::admin
