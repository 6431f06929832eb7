#include "controlplane/admin/handlers/edits/conflict.h"

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/access/team.h"
#include "controlplane/admin/handlers/policy/dated_rows.h"
#include "shared/json/parse.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

absl::Status StaleEdit(const ParsedEdit& edit, std::string_view what) {
  // People know a key by its name.
  const auto name = edit.before.find("name");
  const bool has_label = edit.kind == schema::kAuthKey && name != edit.before.end() && name->is_string();
  return absl::AbortedError(absl::StrCat(edit.kind, " ", has_label ? name->get<std::string>() : edit.old_id, " ",
                                         Absl(what), ", so nothing was saved"));
}

// Returns " (a, b)" for the settings that differ; "" if only the node's own fields do.
std::string DifferingSettings(const nlohmann::json& seen, const nlohmann::json& stored) {
  std::set<std::string> names;
  for (const nlohmann::json& difference : nlohmann::json::diff(seen, stored)) {
    const std::string path = difference.value("path", "/");
    names.insert(path.substr(1, path.find('/', 1) - 1));
  }
  for (const char* const own : {"id", "created_at", "updated_at"}) {
    names.erase(own);
  }
  return names.empty() ? "" : absl::StrCat(" (", absl::StrJoin(names, ", "), ")");
}

absl::Status CheckAsSeen(const Deps& deps, store::Reader& reader, const ParsedEdit& edit,
                         const std::optional<store::Entry>& old, int64_t now_s) {
  if (!old.has_value()) {
    return StaleEdit(edit, "was deleted or moved since it was read");
  }
  AURORA_ASSIGN_OR_RETURN(const std::string shown, ShowRow(deps.entity_kinds, edit.kind, reader, *old));
  nlohmann::json stored = ParseJson(shown);
  if (edit.kind == schema::kCatalog && !edit.before.contains("models")) {
    stored.erase("models");  // They may be too large for a request, and updated_at changes with them.
  }
  if (stored != edit.before) {
    return StaleEdit(edit, "has changed since it was read" + DifferingSettings(edit.before, stored));
  }

  // The edit of a price adds a version, and leaves the one that it began with as it is.
  if (edit.kind == schema::kPricing && edit.plan.has_value() && HasBegun(old->id, now_s)) {
    AURORA_ASSIGN_OR_RETURN(const auto current, FindInEffect(reader, edit.kind, NameOfDated(old->id), now_s));
    if (current.has_value() && current->id != old->id) {
      return StaleEdit(edit, "has been replaced by " + current->id);
    }
  }
  return absl::OkStatus();
}

// Returns the entity that the edit would replace although its author has not seen it.
absl::StatusOr<std::optional<store::Entry>> FindUnseen(store::Reader& reader, const ParsedEdit& edit, int64_t now_s) {
  if (!edit.plan.has_value() || edit.plan->id == edit.old_id) {
    return std::nullopt;
  }
  const std::string& id = edit.plan->id;
  if (edit.from_now && NameOfDated(id) != NameOfDated(edit.old_id)) {
    return FindInEffect(reader, edit.kind, NameOfDated(id), now_s);
  }
  return FindRow(reader, edit.kind, id);
}

}  // namespace

absl::Status FindEditConflict(const Deps& deps, const Caller& caller, store::Reader& reader, const ParsedEdit& edit,
                              const std::optional<store::Entry>& old, int64_t now_ms) {
  if (!edit.before.is_null()) {
    AURORA_RETURN_IF_ERROR(CheckAsSeen(deps, reader, edit, old, now_ms / 1000));
  }

  // The write itself rejects the entity of another team.
  AURORA_ASSIGN_OR_RETURN(const std::optional<store::Entry> unseen, FindUnseen(reader, edit, now_ms / 1000));
  if (!unseen.has_value() || !edit.plan.has_value() || !team::MayRead(caller, reader, *unseen)) {
    return absl::OkStatus();
  }
  const std::string& name = edit.kind == schema::kWorkflow ? edit.plan->id : unseen->id;
  return AlreadyExists(absl::StrCat(edit.kind, " ", name, " already exists, so nothing was saved; edit that one"));
}

}  // namespace aurora::admin
