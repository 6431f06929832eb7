#include "controlplane/admin/handlers/edits/writer.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/handlers/access/revoking.h"
#include "controlplane/admin/handlers/access/team.h"
#include "controlplane/admin/handlers/budgets/team_budgets.h"
#include "controlplane/admin/handlers/edits/conflict.h"
#include "controlplane/admin/handlers/edits/moves.h"
#include "controlplane/admin/handlers/policy/dated_rows.h"
#include "controlplane/admin/handlers/policy/new_guardrails.h"
#include "controlplane/admin/handlers/policy/team_deletion.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/rules.h"
#include "controlplane/policy/rbac/team_paths.h"
#include "shared/json/parse.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// A price never changes once it has begun, because requests have had it. Until then an edit may replace it.
store::Edit ReplacingScheduledPrice(store::Edit edit) {
  return [edit = std::move(edit)](const store::EditContext& ctx) {
    absl::StatusOr<std::optional<replication::Write>> write = edit(ctx);
    if (!absl::IsAlreadyExists(write.status())) {
      return write;
    }
    store::Entry vacant = ctx.current;
    vacant.resolved.reset();
    return edit({vacant, ctx.dot, ctx.hlc, ctx.reader});
  };
}

const char* ResultOfPut(const store::WriteResult& result, bool existed) {
  if (!result.changed) {
    return "unchanged";
  }
  return existed ? "changed" : "created";
}

}  // namespace

absl::Status EditWriter::Write(const ParsedEdit& edit) {
  std::optional<store::Entry> old;
  if (!edit.before.is_null()) {
    AURORA_ASSIGN_OR_RETURN(old, FindRow(tx_.reader, edit.kind, edit.old_id));
  }
  // A conflict would tell a team about the entity of another.
  if (old.has_value() && !team::MayRead(caller_, tx_.reader, *old)) {
    return NotFound(absl::StrCat("no ", edit.kind, " ", kinds::Quote(edit.old_id), " at or below ",
                                 access::TeamPathsText(caller_.user_path)));
  }

  // Only the writes show whether the edit would change anything, and so whether a conflict matters.
  absl::Status conflict = FindEditConflict(deps_, caller_, tx_.reader, edit, old, now_ms_);
  const int changed_before = changed_rows_;
  absl::Status status = edit.plan.has_value() ? Put(edit, *edit.plan, old) : Delete(edit, old);
  if (!conflict.ok() && (!status.ok() || changed_rows_ > changed_before)) {
    return conflict;
  }
  return status;
}

absl::Status EditWriter::Put(const ParsedEdit& edit, const Plan& plan, const std::optional<store::Entry>& old) {
  const bool moves = old.has_value() && Moves(plan, *old, edit.old_id);
  store::WriteRequest write = plan.write;
  if (moves) {
    write.edit = KeepingSecretsOf(deps_, *old, std::move(write.edit));
  } else if (old.has_value() && edit.kind == schema::kPricing && !HasBegun(old->id, now_ms_ / 1000)) {
    write.edit = ReplacingScheduledPrice(std::move(write.edit));
  }
  AURORA_ASSIGN_OR_RETURN(const store::WriteResult result, Commit(write));

  const bool is_elsewhere = plan.state != nullptr && plan.state->same.has_value();
  const store::Entry& now = is_elsewhere ? *plan.state->same : result.entry;
  out_.rows.push_back({edit.kind, now.id, now.resolved});
  if (!out_.awaited.has_value()) {
    out_.awaited = now;  // A repeated call waits as the first one did.
  }
  if (plan.state != nullptr) {
    out_.response.mutable_warnings()->Add(plan.state->warnings.begin(), plan.state->warnings.end());
  }
  v1::SavedEntity& saved = Report(edit.kind, edit.kind == schema::kWorkflow ? plan.id : now.id,
                                  moves ? "moved" : ResultOfPut(result, old.has_value()));
  if (edit.kind == schema::kAuthKey && result.created) {
    saved.set_secret(edit.secret);
  }
  if (result.changed) {
    out_.revokes = out_.revokes || Revokes(old.value_or(store::Entry()), now, now_ms_);
    AURORA_RETURN_IF_ERROR(CheckExpiry(edit, now));
  }

  // The workflows that list a renamed guardrail are among its dependents.
  if (edit.kind == schema::kGuardrail && !moves) {
    AURORA_ASSIGN_OR_RETURN(const Workflows workflows, ReadActiveWorkflows(tx_.reader));
    AURORA_RETURN_IF_ERROR(CheckNotShadowed(old.has_value() ? &*old : nullptr, now, workflows, workflows));
  }
  if (moves) {
    AURORA_RETURN_IF_ERROR(LeaveOldName(edit, *old));
  }
  return WriteBudgets(edit, saved);
}

absl::Status EditWriter::WriteBudgets(const ParsedEdit& edit, v1::SavedEntity& team) {
  for (const Plan& budget : edit.budgets) {
    AURORA_ASSIGN_OR_RETURN(const store::WriteResult result, Commit(budget.write));
    if (result.changed && team.result() == "unchanged") {
      team.set_result("changed");
    }
    out_.rows.push_back({budget.kind, budget.id, result.entry.resolved});
  }
  return absl::OkStatus();
}

absl::Status EditWriter::Delete(const ParsedEdit& edit, const std::optional<store::Entry>& old) {
  Report(edit.kind, edit.old_id, old.has_value() ? "deleted" : "unchanged");
  if (!old.has_value()) {
    return absl::OkStatus();
  }

  AURORA_ASSIGN_OR_RETURN(const std::string dependents, DescribeDependents(deps_, tx_.reader, *old));
  if (!dependents.empty()) {
    out_.response.add_warnings(dependents);
  }
  if (edit.kind == schema::kWorkflow) {
    AURORA_ASSIGN_OR_RETURN(const auto workflow, DecodeStored<v1::WorkflowSpec>(old->resolved.value_or("")));
    AURORA_RETURN_IF_ERROR(Commit(DeactivateWrite(caller_, kinds::WorkflowRules::Id(workflow), old->id)).status());
  }
  return Remove(*old);
}

bool EditWriter::Moves(const Plan& plan, const store::Entry& old, const std::string& old_id) const {
  const bool adds_version =
      plan.kind == schema::kPricing && HasBegun(old.id, now_ms_ / 1000) && NameOfDated(plan.id) == NameOfDated(old.id);
  return plan.id != old_id && !adds_version;
}

absl::Status EditWriter::LeaveOldName(const ParsedEdit& edit, const store::Entry& old) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<std::string> warnings, WarningsOfMove(deps_, tx_.reader, old));
  out_.response.mutable_warnings()->Add(warnings.begin(), warnings.end());
  if (edit.kind == schema::kWorkflow) {
    return Commit(DeactivateWrite(caller_, edit.old_id, old.id)).status();  // Its version stays, as earlier ones do.
  }

  std::vector<store::Entry> leaving = {old};
  if (edit.kind == schema::kTeam) {
    leaving.append_range(FindTeamBudgets(tx_.reader, old.id));
  } else if (edit.kind == schema::kPricing && HasBegun(old.id, now_ms_ / 1000)) {
    // An earlier version would be in effect again.
    AURORA_ASSIGN_OR_RETURN(leaving, ListDated(tx_.reader, edit.kind, NameOfDated(old.id)));
    std::erase_if(leaving, [&old](const store::Entry& version) { return version.id > old.id; });
    if (leaving.size() > 1) {
      out_.response.add_warnings(absl::StrCat("the earlier prices of ", Absl(NameOfDated(old.id)), " are deleted too"));
    }
  }
  for (const store::Entry& entity : leaving) {
    AURORA_RETURN_IF_ERROR(Remove(entity));
  }
  return absl::OkStatus();
}

absl::Status EditWriter::Remove(const store::Entry& entity) {
  AURORA_RETURN_IF_ERROR(Commit(DeleteWrite(caller_, entity.kind, entity.id)).status());
  out_.rows.push_back({entity.kind, entity.id, std::nullopt});
  if (entity.kind == schema::kTeam) {
    const KeysOfTeam keys = request_.disable_keys() ? KeysOfTeam::kDisable : KeysOfTeam::kMustNotWork;
    AURORA_ASSIGN_OR_RETURN(const bool disabled, StopKeysOfTeam(tx_, caller_, entity.id, keys, now_ms_));
    out_.revokes = out_.revokes || disabled;
  }
  return absl::OkStatus();
}

// A file may be applied after its expiry, but a person who enters a past one has made a mistake.
absl::Status EditWriter::CheckExpiry(const ParsedEdit& edit, const store::Entry& written) {
  AURORA_ASSIGN_OR_RETURN(const std::string shown, ShowRow(deps_.entity_kinds, edit.kind, tx_.reader, written));
  const nlohmann::json expiry = ParseJson(shown).value("expires_at", nlohmann::json());
  const bool is_kept = edit.before.contains("expires_at") && edit.before["expires_at"] == expiry;
  if (!expiry.is_string() || is_kept) {
    return absl::OkStatus();
  }

  const std::string text = expiry.get<std::string>();
  AURORA_ASSIGN_OR_RETURN(const protojson::Time at, protojson::ParseTime(text));
  return at.seconds > now_ms_ / 1000 ? absl::OkStatus()
                                     : kinds::Bad("expires_at", text + " is in the past; give a later time, or none");
}

absl::StatusOr<store::WriteResult> EditWriter::Commit(const store::WriteRequest& write) {
  AURORA_ASSIGN_OR_RETURN(store::WriteResult result, tx_.write(write));
  if (!result.changed) {
    return result;
  }

  // Rows reach other nodes in the order of their writes, but urgent ones overtake the others.
  const bool is_followed = result.followed.has_value() && !result.followed->row.empty();
  const store::Entry& last = is_followed ? *result.followed : result.entry;
  if (!last.row.Urgent() || changed_rows_ == 0) {
    out_.awaited = last;
  }
  ++changed_rows_;

  const bool is_budget = write.kind == schema::kBudget || write.kind == schema::kModelBudget;
  if (is_budget && result.entry.resolved.has_value()) {
    out_.budgets.push_back(write.id);
  }
  out_.changes_calendar = out_.changes_calendar || write.kind == schema::kCalendar;
  return result;
}

v1::SavedEntity& EditWriter::Report(const std::string& kind, const std::string& name, const char* result) {
  v1::SavedEntity& saved = *out_.response.add_entities();
  saved.set_kind(kind);
  saved.set_name(name);
  saved.set_result(result);
  return saved;
}

}  // namespace aurora::admin
