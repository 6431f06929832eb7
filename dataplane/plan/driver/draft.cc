#include "dataplane/plan/driver/draft.h"

#include <utility>

#include "dataplane/snapshot/builder/discovery.h"
#include "dataplane/telemetry/metering/earlier_run.h"
#include "shared/base/status.h"
#include "shared/schema/aurora_db.h"
#include "shared/schema/kinds.h"
#include "shared/schema/sum.h"

namespace aurora::plan {

Draft::Draft(const config::Config& config, const std::string& region)
    : state_dir_(config.storage.state_dir),
      builder_(config.providers, {config.storage.encryption_key, config.storage.encryption_key_previous},
               !config.admin.allow_private_networks, this, region) {}

absl::Status Draft::Load(int64_t unix_s, Kinds kinds) {
  builder_.SetTime(unix_s);
  builder_.SetHosting(snapshot::LoadHosting(state_dir_).value_or(snapshot::HostingFindings()));
  if (const auto lists = metering::LoadDiscovered(state_dir_ + "/traffic.db"); lists.ok()) {
    for (const metering::DiscoveredList& list : *lists) {
      SetListed(list.provider, list.models);
    }
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenAuroraForRead(state_dir_ + "/aurora.db"));
  // Stored objects can outnumber all other rows, and no replayed decision depends on them.
  const std::string condition = kinds == Kinds::kAll ? "kind != ?1" : "kind IN (?1, ?2, ?3, ?4)";
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement rows, db.Prepare("SELECT kind, id, spec FROM resolved WHERE " + condition));
  if (kinds == Kinds::kAll) {
    rows.BindText(1, schema::kStoredObject);
  } else {
    rows.BindText(1, schema::kProvider)
        .BindText(2, schema::kModel)
        .BindText(3, schema::kAlias)
        .BindText(4, schema::kCatalog);
  }
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, rows.Step());
    if (!more) {
      return absl::OkStatus();
    }
    AURORA_ASSIGN_OR_RETURN(const std::string_view value,
                            schema::WithoutSum(schema::kSpecColumn, rows.Text(0), rows.Text(1), rows.Blob(2)));
    builder_.Apply(rows.Text(0), rows.Text(1), value);
  }
}

void Draft::Apply(const google::protobuf::RepeatedPtrField<v1::ReplayRequest::Row>& rows) {
  for (const v1::ReplayRequest::Row& row : rows) {
    builder_.Apply(row.kind(), row.id(), row.has_value() ? std::optional<std::string_view>(row.value()) : std::nullopt);
  }
}

void Draft::SetListed(const std::string& provider, const std::vector<std::string>& models) {
  std::vector<snapshot::DiscoveredModel> discovered;
  discovered.reserve(models.size());
  for (const std::string& name : models) {
    discovered.push_back({name});
  }
  builder_.SetDiscovered(provider, std::move(discovered));
  listed_[provider] = models;
}

Policy Draft::Build() {
  Policy policy;
  policy.snapshot = builder_.Build(0, "");
  for (const model::Provider& provider : policy.snapshot->catalog->providers) {
    if (const std::vector<std::string>& models = listed_[provider.name];
        snapshot::CanDiscover(provider) && !models.empty()) {
      policy.listed[provider.name].insert(models.begin(), models.end());
    }
  }
  return policy;
}

absl::StatusOr<snapshot::LimitPlacer::Placed> Draft::Place(std::span<const quota::Limit> limits,
                                                           std::span<const quota::LimitId> /*gone*/) {
  return Placed{0, std::vector<quota::Index>(limits.size())};
}

absl::StatusOr<v1::ReplayRequest::Row> ReadStoredRow(const config::Config& config, std::string_view kind,
                                                     const std::string& id) {
  v1::ReplayRequest::Row row;
  row.set_kind(std::string(kind));
  row.set_id(id);
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenAuroraForRead(config.storage.state_dir + "/aurora.db"));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement one, db.Prepare("SELECT spec FROM resolved WHERE kind = ?1 AND id = ?2"));
  AURORA_ASSIGN_OR_RETURN(const bool found, one.BindText(1, kind).BindText(2, id).Step());
  if (found) {
    AURORA_ASSIGN_OR_RETURN(*row.mutable_value(), schema::WithoutSum(schema::kSpecColumn, kind, id, one.Blob(0)));
  }
  return row;
}

}  // namespace aurora::plan
