#include "dataplane/limits/config/shared_rows.h"

#include <algorithm>
#include <array>
#include <tuple>

#include "aurora/v1/policy.pb.h"
#include "dataplane/base/types/person.h"
#include "shared/schema/kinds.h"

namespace aurora::snapshot {
namespace {

template <class Spec>
std::string OwnerOfSpec(const std::string& bytes) {
  Spec spec;
  return spec.ParseFromString(bytes) ? std::string(OwnerIn(spec.scope())) : "";
}

// The path under which a person of this name is recorded. "": it is the same, or names no person.
std::string OtherPathOfPerson(const std::string& path) {
  const std::string_view name = std::string_view(path).substr(path.rfind('/') + 1);
  if (name.find_first_of("%~") != std::string_view::npos) {  // it is spelled as in usage rows
    return "";
  }
  const std::string of_person = model::PersonPath(model::ParentPath(path), model::PersonSegment(name));
  return of_person == path ? "" : of_person;
}

// Calls `visit` for each limit of the owner.
template <class Visit>
void ForEachLimitOf(const std::string& owner, model::SharedLimits& shared, Visit visit) {
  for (auto* table : {&shared.by_key, &shared.by_path}) {
    if (table->contains(owner)) {
      std::ranges::for_each((*table)[owner], visit);
    }
  }
}

// Requires: by_key and by_path are complete.
void Summarize(model::SharedLimits& shared) {
  for (const auto* table : {&shared.by_key, &shared.by_path}) {
    for (const auto& [owner, limits] : *table) {
      for (const model::CountedLimit& limit : limits) {
        shared.reject_unpriced = shared.reject_unpriced || limit.reject_unpriced;
        shared.model_budgets = shared.model_budgets || !limit.model_budget().empty();
      }
      if (table == &shared.by_path && owner.ends_with(model::kEachChild)) {
        shared.defaults.emplace(model::ParentPath(owner), &limits);
      }
    }
  }
}

}  // namespace

std::optional<SharedRows::Kind> SharedRows::OwnedKind(std::string_view kind) {
  constexpr auto kNames =
      std::to_array<std::string_view>({schema::kBudget, schema::kModelBudget, schema::kSessionCap, schema::kRateLimit});
  const auto* const found = std::ranges::find(kNames, kind);
  return found == kNames.end() ? std::nullopt : std::optional(static_cast<Kind>(found - kNames.begin()));
}

std::string SharedRows::OwnerOf(const OwnedRow& row) {
  switch (row.kind) {
    case Kind::kBudget:
      return OwnerOfSpec<v1::BudgetSpec>(row.row->second);
    case Kind::kModelBudget:
      return OwnerOfSpec<v1::ModelBudgetSpec>(row.row->second);
    case Kind::kSessionCap:
      return OwnerOfSpec<v1::SessionCapSpec>(row.row->second);
    case Kind::kRateLimit:
      return OwnerOfSpec<v1::RateLimitSpec>(row.row->second);
  }
  return "";
}

void SharedRows::Apply(std::string_view kind, std::string_view id, std::optional<std::string_view> spec) {
  const std::optional<Kind> owned = OwnedKind(kind);
  Table& table = rows_[std::string(kind)];
  if (const auto old = table.find(id); old != table.end()) {
    if (owned.has_value()) {
      Unlink({*owned, &*old});
    }
    table.erase(old);
  }
  if (spec.has_value()) {
    const auto added = table.emplace(id, *spec).first;
    if (owned.has_value()) {
      Link({*owned, &*added});
    }
  }

  if (kind == schema::kCalendar) {
    time_.default_zone = table.empty() ? tz::kUtc : ZoneOfCalendar(table.rbegin()->second);
    ChangeAll();
  }
  models_changed_ = models_changed_ || kind == schema::kModel;
  stale_ = true;
}

// A model budget also counts the stored Models that stand for one of its models.
void SharedRows::ReadStoredModels() {
  stored_models_.clear();
  for (const auto& [id, bytes] : rows_[std::string(schema::kModel)]) {
    if (v1::ModelSpec spec; spec.ParseFromString(bytes)) {
      stored_models_.push_back({spec.provider(), spec.id(), spec.upstream_id(), spec.base_model()});
    }
  }
  for (const auto& row : rows_[std::string(schema::kModelBudget)]) {
    changed_.insert(OwnerOf({Kind::kModelBudget, &row}));
  }
  models_changed_ = false;
}

void SharedRows::Link(const OwnedRow& row) {
  const std::string owner = OwnerOf(row);
  auto& rows = owners_[owner];
  if (rows.empty()) {
    Spelled spelled{LowerCasePath(owner), OtherPathOfPerson(owner)};
    if (spelled.lower != owner || !spelled.of_person.empty()) {
      spelled_.emplace(owner, std::move(spelled));
    }
  }

  const auto follows = [&row](const OwnedRow& other) {
    return std::tie(row.kind, row.row->first) < std::tie(other.kind, other.row->first);
  };
  rows.insert(std::ranges::find_if(rows, follows), row);
  changed_.insert(owner);
}

void SharedRows::Unlink(const OwnedRow& row) {
  const std::string owner = OwnerOf(row);
  auto& rows = owners_[owner];
  rows.erase(std::ranges::find(rows, row.row, &OwnedRow::row));
  if (rows.empty()) {
    owners_.erase(owner);
    spelled_.erase(owner);
  }
  skipped_.erase({row.kind, row.row->first});
  changed_.insert(owner);
}

void SharedRows::ChangeAll() {
  for (const auto& [owner, rows] : owners_) {
    changed_.insert(owner);
  }
  time_.stale_from_s = INT64_MAX;
}

void SharedRows::CountApiKey(const std::string& user_path, int change) {
  if ((keys_on_path_[user_path] += change) <= 0) {
    keys_on_path_.erase(user_path);
  }
  stale_ = stale_ || spellings_.contains(user_path);
}

void SharedRows::Clear() {
  stale_ = stale_ || !rows_.empty();
  ChangeAll();
  time_.default_zone = tz::kUtc;
  rows_.clear();
  owners_.clear();
  spelled_.clear();
  skipped_.clear();
  keys_on_path_.clear();
  stored_models_.clear();
}

bool SharedRows::SetTime(int64_t unix_s) {
  const int64_t before_s = std::exchange(time_.unix_s, unix_s);
  const bool period_may_begin = before_s / tz::kOffsetStepS != unix_s / tz::kOffsetStepS;
  const auto credits = rows_.find(schema::kCredit);
  // When the clock is set back, an imported amount that has ended may count again.
  const bool imports_differ = unix_s >= time_.stale_from_s || (period_may_begin && unix_s < before_s);
  if (imports_differ) {
    ChangeAll();
  }

  const bool changed = imports_differ || (period_may_begin && credits != rows_.end() && !credits->second.empty());
  stale_ = stale_ || changed;
  return changed;
}

// Which budgets a credit raises also depends on the time and on the paths of keys, so they are always converted again.
// The same holds for those of which jobs hold a part.
void SharedRows::ChangeCredited(const model::SharedLimits& shared) {
  if (shared.credits.empty() && shared.jobs.empty()) {
    return;
  }
  for (const auto& [owner, credits] : shared.credits) {
    changed_.insert(owner);
  }
  for (const auto& [owner, jobs] : shared.jobs) {
    changed_.insert(owner);
  }
  for (const auto& [owner, spelled] : spelled_) {
    if (shared.credits.contains(spelled.lower) || shared.jobs.contains(spelled.lower)) {
      changed_.insert(owner);
    }
  }
}

void SharedRows::AddOwner(const std::string& owner, model::SharedLimits& shared) {
  const auto found = owners_.find(owner);
  if (found == owners_.end()) {
    return;
  }
  for (const auto& [kind, row] : found->second) {
    absl::Status status;
    switch (kind) {
      case Kind::kBudget:
        status = AddBudget(row->second, time_, shared);
        break;
      case Kind::kModelBudget:
        status = AddModelBudget(row->second, time_.default_zone, stored_models_, shared);
        break;
      case Kind::kSessionCap:
        AddSessionCap(row->second, shared);
        break;
      case Kind::kRateLimit:
        AddRateLimit(row->second, shared);
        break;
    }
    if (!status.ok()) {
      skipped_[{kind, row->first}] = status;
    }
  }
  ForEachLimitOf(owner, shared, [&](model::CountedLimit& limit) { ApplyCredits(keys_on_path_, shared, owner, limit); });
}

void SharedRows::IndexSpellings(model::SharedLimits& shared) {
  spellings_.clear();
  for (const auto& [path, spelled] : spelled_) {
    const bool has_cap = path.starts_with('/') && shared.session_caps.contains(path);
    const bool has_limits = !path.ends_with(model::kEachChild) && shared.by_path.contains(path);
    if (!spelled.of_person.empty() && (has_cap || has_limits)) {
      std::string& spelling = spellings_.try_emplace(spelled.of_person, path).first->second;
      spelling = std::min(spelling, path);  // all nodes must choose the same
    }
  }

  // The paths of keys are case-sensitive: /web and /Web may be two teams.
  for (const auto& [path, spelling] : spellings_) {
    if (!keys_on_path_.contains(path)) {
      shared.spellings.emplace(path, spelling);
    }
  }
}

SharedRows::Draft SharedRows::MakeDraft() {
  Draft draft{.limits = std::make_shared<model::SharedLimits>(), .fresh = {}, .gone = {}};
  model::SharedLimits& shared = *draft.limits;
  if (models_changed_) {
    ReadStoredModels();
  }
  for (const auto& [id, bytes] : rows_[std::string(schema::kCredit)]) {
    AddCredit(bytes, time_.unix_s, shared);
  }
  RespellCredits(keys_on_path_, shared);
  for (const HeldJob& job : jobs_) {
    AddJob(job, shared);
  }
  ChangeCredited(shared);
  for (const auto& [path, bytes] : rows_[std::string(schema::kTeam)]) {
    shared.teams.insert(path);
  }
  if (current_ != nullptr) {
    ChangeCredited(*current_);
    shared.by_key = current_->by_key;
    shared.by_path = current_->by_path;
    shared.session_caps = current_->session_caps;
  }

  for (const std::string& owner : changed_) {
    ForEachLimitOf(owner, shared, [&draft](const model::CountedLimit& old) { draft.gone.push_back(old.id); });
    shared.by_key.erase(owner);
    shared.by_path.erase(owner);
    shared.session_caps.erase(owner);
    AddOwner(owner, shared);
    // A shard that grows moves its lists, but not their elements.
    ForEachLimitOf(owner, shared, [&draft](model::CountedLimit& limit) { draft.fresh.push_back(&limit); });
  }
  Summarize(shared);
  IndexSpellings(shared);

  if (shared.by_key.empty() && shared.by_path.empty() && shared.session_caps.empty()) {
    draft.limits = nullptr;
  }
  return draft;
}

void SharedRows::Accept(Draft draft) {
  current_ = std::move(draft.limits);
  changed_ = {};
  stale_ = false;
}

}  // namespace aurora::snapshot
