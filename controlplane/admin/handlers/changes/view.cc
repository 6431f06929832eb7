#include "controlplane/admin/handlers/changes/view.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/changes/undo/restore.h"
#include "controlplane/changes/undo/summary.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

const char* StateOfChange(const v1::ChangeRecord& record, const v1::ChangeRecord& undo, int64_t now_ms) {
  if (!undo.id().empty()) {
    return undo.partly() ? "partly_undone" : "undone";
  }
  const auto is_permanent = [](const v1::ChangedRow& row) { return !row.permanent().empty(); };
  if (std::all_of(record.rows().begin(), record.rows().end(), is_permanent)) {
    return "permanent";
  }
  return now_ms <= record.watched_until_ms() ? "watched" : "applied";
}

}  // namespace

bool MaySee(const Caller& caller, const v1::ChangedRow& row) {
  if (caller.role == access::kDeployer) {
    return changes::IsBookkeeping(row) || schema::IsInFiles(schema::InfoOfKind(changes::ShownKind(row)));
  }
  const auto is_own = [&caller](const std::string& path) { return access::Covers(caller.user_path, path); };
  return caller.role != access::kTeam ||
         (!row.user_paths().empty() && std::all_of(row.user_paths().begin(), row.user_paths().end(), is_own));
}

bool MaySeeAny(const Caller& caller, const v1::ChangeRecord& record) {
  return std::any_of(record.rows().begin(), record.rows().end(),
                     [&caller](const v1::ChangedRow& row) { return MaySee(caller, row); });
}

absl::StatusOr<v1::ChangeRecord> FindChange(changes::History& history, const Caller& caller, const std::string& id) {
  const std::string prefix = absl::AsciiStrToLower(absl::StripAsciiWhitespace(id));
  if (prefix.size() < 4 || prefix.find_first_not_of("0123456789abcdef") != std::string::npos) {
    return kinds::Bad("id", kinds::Quote(id) +
                                " is not allowed, want at least 4 hex digits of an id that "
                                "`aurora-ctl changes` lists");
  }
  std::vector<v1::ChangeRecord> found;
  AURORA_RETURN_IF_ERROR(history.Scan({.id_prefix = prefix}, [&](v1::ChangeRecord& record) {
    if (MaySeeAny(caller, record)) {
      found.push_back(std::move(record));
    }
    return found.size() < 2;
  }));
  if (found.empty()) {
    return NotFound("no change " + kinds::Quote(id) + " in the last " + std::to_string(changes::kHistoryDays) +
                    " days; the audit log has older values");
  }
  if (found.size() > 1) {
    return kinds::Bad("id",
                      kinds::Quote(id) + " matches " + found[0].id() + " and " + found[1].id() + "; give all of it");
  }
  return std::move(found.front());
}

v1::Change ChangeView::Show(v1::ChangeRecord record, const v1::ChangeRecord& undo) const {
  auto& rows = *record.mutable_rows();
  const auto is_hidden = [this](const v1::ChangedRow& row) {
    return changes::IsBookkeeping(row) || !MaySee(caller, row);
  };
  rows.erase(std::remove_if(rows.begin(), rows.end(), is_hidden), rows.end());
  if (caller.role == access::kTeam) {
    record.clear_omitted_rows();
  }
  v1::Change change;
  change.set_id(record.id());
  SetMillis(record.at_ms(), change.mutable_at());
  change.set_actor(record.actor());
  change.set_node_id(record.node_id());
  change.set_summary(rows.empty() ? "" : changes::SummaryOf(record, rows[0]));
  change.set_entity_count(changes::CountEntities(record));
  change.set_state(StateOfChange(record, undo, now_ms));
  change.set_undoes(record.undoes());
  change.set_undone_by(undo.id());
  if (record.watched_until_ms() > 0) {
    SetMillis(record.watched_until_ms(), change.mutable_watched_until());
  }
  for (int i = 0; i < std::min(rows.size(), entities_max); ++i) {
    v1::ChangedEntity* const entity = change.add_entities();
    entity->set_kind(std::string(changes::ShownKind(rows[i])));
    entity->set_name(rows[i].id());
    entity->set_action(rows[i].action());
    *entity->mutable_fields() = rows[i].fields();
    entity->set_permanent(rows[i].permanent());
  }
  return change;
}

}  // namespace aurora::admin
