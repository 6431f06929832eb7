#include "controlplane/admin/handlers/edits/edit.h"

#include <utility>

#include "controlplane/admin/handlers/access/team.h"
#include "controlplane/admin/handlers/budgets/team_budgets.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// `text`: "" gives null.
absl::StatusOr<nlohmann::json> ParseEditedEntity(std::string_view what, const std::string& text) {
  if (text.empty()) {
    return nlohmann::json();
  }
  AURORA_ASSIGN_OR_RETURN(const nlohmann::ordered_json entity, protojson::Parse(text, {.max_bytes = size_t{4} << 20}));
  if (!entity.is_object()) {
    return InvalidArgument(std::string(what) + " must be a JSON object");
  }
  return nlohmann::json(entity);
}

std::string TextOfMember(const nlohmann::json& entity, std::string_view name) {
  const auto member = entity.find(name);
  return member != entity.end() && member->is_string() ? member->get<std::string>() : "";
}

std::string DocumentNameIn(const std::string& kind, const nlohmann::json& entity) {
  const schema::DocumentName parts = schema::InfoOfKind(kind).document_name;
  return TextOfMember(entity, parts.first) + std::string(parts.between) + TextOfMember(entity, parts.second);
}

absl::Status CheckEditedKind(const Caller& caller, const std::string& kind) {
  if (!schema::IsInFiles(schema::InfoOfKind(kind))) {
    return InvalidArgument("the kind " + kinds::Quote(kind) + " is unknown; allowed are those of policy files");
  }
  return caller.role == access::kTeam ? team::BoundKind(kind) : absl::OkStatus();
}

absl::Status FindOldId(bool deletes, ParsedEdit& edit) {
  // An earlier version of a workflow has no scope to give up, so saving it is like creating a workflow.
  const bool is_workflow = edit.kind == schema::kWorkflow;
  if (is_workflow && !deletes && edit.before.contains("active") && edit.before["active"] != true) {
    edit.before = nullptr;
  }
  if (edit.before.is_null()) {
    return absl::OkStatus();
  }

  edit.old_id = is_workflow && deletes ? TextOfMember(edit.before, "id") : DocumentNameIn(edit.kind, edit.before);
  return edit.old_id.empty() ? InvalidArgument("before must be the whole entity, as it was read") : absl::OkStatus();
}

}  // namespace

absl::StatusOr<ParsedEdit> ParseEdit(const Deps& deps, const Caller& caller, const v1::EntityEdit& edit,
                                     int64_t now_ms) {
  AURORA_RETURN_IF_ERROR(CheckEditedKind(caller, edit.kind()));
  ParsedEdit parsed;
  parsed.kind = edit.kind();
  AURORA_ASSIGN_OR_RETURN(parsed.before, ParseEditedEntity("before", edit.before()));
  AURORA_ASSIGN_OR_RETURN(const nlohmann::json after, ParseEditedEntity("after", edit.after()));
  if (parsed.before.is_null() && after.is_null()) {
    return InvalidArgument("at least one of before and after is required");
  }
  AURORA_RETURN_IF_ERROR(FindOldId(/*deletes=*/after.is_null(), parsed));

  if (parsed.kind == schema::kAuthKey) {
    if (after.is_null()) {
      return InvalidArgument("an edit does not delete an API key, because that is final; revoke or disable it");
    }
    AURORA_ASSIGN_OR_RETURN(parsed.plan,
                            PlanEditedKey({deps, caller, parsed.old_id, edit.after(), now_ms}, parsed.secret));
    return parsed;
  }
  if (after.is_null()) {
    return parsed;
  }

  // The other kinds take their name from the entity itself.
  const std::string name = parsed.kind == schema::kModel ? DocumentNameIn(parsed.kind, after) : "";
  const DocumentIn document{deps, caller, name, edit.after(), now_ms};
  AURORA_ASSIGN_OR_RETURN(Plan plan, PlanOf(document, parsed.kind));
  parsed.from_now = parsed.kind == schema::kPricing && TextOfMember(after, "effective_from").empty();

  // The form of a new team has not shown the budgets that its path may have, so it must not replace them.
  Caller of_budgets = caller;
  of_budgets.if_none_match = plan.id == parsed.old_id ? "" : "*";
  AURORA_ASSIGN_OR_RETURN(parsed.budgets, SplitOffBudgets({deps, of_budgets, name, edit.after(), now_ms}, plan));
  parsed.plan = std::move(plan);
  return parsed;
}

}  // namespace aurora::admin
