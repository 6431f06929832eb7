#include "controlplane/admin/handlers/changes/overwrites.h"

#include <algorithm>
#include <vector>

#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/changes/view.h"
#include "controlplane/admin/handlers/entities_impl.h"
#include "controlplane/admin/handlers/policy/dated_rows.h"
#include "controlplane/changes/undo/summary.h"
#include "shared/json/parse.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

nlohmann::json SettingsWithoutTimes(const std::string& kind, const std::string& spec) {
  nlohmann::json settings = ParseJson(ValueJson(kind, spec));
  if (!settings.is_object()) {
    return nlohmann::json::object();
  }
  settings.erase("created_at");
  settings.erase("updated_at");
  return settings;
}

// Concurrent values of a key are merged, so a change has lost only if a field that it has written differs.
bool HasLostFieldOfKey(const v1::ChangedRow& change, const std::string& written, const std::string& resolved) {
  v1::AuthKeyResolved key;
  key.ParseFromString(resolved);
  const nlohmann::json wanted = SettingsWithoutTimes(change.kind(), written);
  const nlohmann::json stored = SettingsWithoutTimes(change.kind(), key.spec().SerializeAsString());
  return std::ranges::any_of(change.fields(), [&](const std::string& field) {
    const std::string member = field.substr(0, field.find_first_of(".["));
    return wanted.value(member, nlohmann::json()) != stored.value(member, nlohmann::json());
  });
}

bool HasLostConflict(const v1::ChangedRow& change, const store::Entry& now) {
  const v1::Dot& version = change.version();
  const replication::Dot dot{{version.origin().node_uid(), version.origin().epoch()}, version.counter()};
  const auto own = std::ranges::find(now.row.siblings, dot, &replication::Sibling::dot);
  if (own == now.row.siblings.end()) {
    return false;  // A later write has replaced it, whose author could see it.
  }
  if (own->deleted || !now.resolved.has_value()) {
    return own->deleted == now.resolved.has_value();
  }
  if (now.kind == schema::kAuthKey) {
    return HasLostFieldOfKey(change, own->spec, *now.resolved);
  }
  return SettingsWithoutTimes(now.kind, own->spec) != SettingsWithoutTimes(now.kind, *now.resolved);
}

// Two edits of a price add two rows, so the store sees no conflict. One has lost if another node has added the latest
// version at about the same time, and that lacks a value which this one has changed.
bool HasLostPrice(store::Reader& reader, const v1::ChangedRow& change, int64_t written_s) {
  constexpr int64_t kSameTimeSeconds = 300;
  const auto listed = ListDated(reader, change.kind(), NameOfDated(change.id()));
  if (!listed.ok() || listed->size() < 2) {
    return false;
  }
  const store::Entry& latest = listed->back();
  const store::Entry& own = (*listed)[listed->size() - 2];
  const bool is_same_time =
      HasBegun(latest.id, written_s + kSameTimeSeconds) && !HasBegun(latest.id, written_s - kSameTimeSeconds);
  const auto is_of_own_node = [&change](const replication::Sibling& value) {
    return value.dot.origin.node_uid == change.version().origin().node_uid();
  };
  if (own.id != change.id() || !is_same_time || std::ranges::any_of(latest.row.siblings, is_of_own_node)) {
    return false;
  }

  const auto settings_of = [](const store::Entry& version) {
    nlohmann::json settings = SettingsWithoutTimes(version.kind, version.resolved.value_or(""));
    settings.erase("effective_from");
    return settings;
  };
  const nlohmann::json before =
      listed->size() > 2 ? settings_of((*listed)[listed->size() - 3]) : nlohmann::json::object();
  const nlohmann::json stored = settings_of(latest);
  const nlohmann::json wanted = settings_of(own);
  for (auto field = wanted.begin(); field != wanted.end(); ++field) {
    if (*field != before.value(field.key(), nlohmann::json()) &&
        *field != stored.value(field.key(), nlohmann::json())) {
      return true;
    }
  }
  return false;
}

}  // namespace

absl::StatusOr<Overwrites> Overwrites::Read(store::Reader& reader) {
  AURORA_ASSIGN_OR_RETURN(std::vector<store::Entry> rows, reader.Conflicts({}, store::kListMax));
  Overwrites overwrites(reader);
  for (store::Entry& row : rows) {
    if (schema::IsInFiles(schema::InfoOfKind(row.kind)) || row.kind == schema::kWorkflowScope) {
      std::pair name(row.kind, row.id);
      overwrites.contested_.emplace(std::move(name), std::move(row));
    }
  }
  return overwrites;
}

std::string Overwrites::Describe(const Caller& caller, const v1::ChangeRecord& change) const {
  constexpr size_t kNamedMax = 5;
  constexpr int kRowsOfEditMax = 20;  // A whole list of prices is not looked up row by row.
  const bool is_edit = change.rows_size() <= kRowsOfEditMax;
  std::vector<std::string> names;
  for (const v1::ChangedRow& row : change.rows()) {
    const auto now = contested_.find({row.kind(), row.id()});
    const bool has_lost = now != contested_.end() ? HasLostConflict(row, now->second)
                                                  : is_edit && row.kind() == schema::kPricing &&
                                                        HasLostPrice(*reader_, row, change.at_ms() / 1000);
    if (has_lost && MaySee(caller, row)) {
      names.push_back(changes::NameOf(row));
    }
  }
  if (names.empty()) {
    return "";
  }

  const std::string more = names.size() > kNamedMax ? absl::StrCat(" and ", names.size() - kNamedMax, " more") : "";
  names.resize(std::min(names.size(), kNamedMax));
  return absl::StrCat("A change on another node at the same time has replaced this change of ",
                      absl::StrJoin(names, ", "), more, ". Check the present values, and make it again if needed.");
}

}  // namespace aurora::admin
