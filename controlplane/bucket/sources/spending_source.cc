#include "controlplane/bucket/sources/spending_source.h"

#include <string>

#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/peers/calls.h"
#include "shared/base/status.h"
#include "shared/config/stored/write_file.h"
#include "shared/schema/limits_db.h"
#include "shared/sqlite/database.h"

namespace aurora::bucket {
namespace {

constexpr int kTotalsAtOnce = 2000;
// A data plane that hangs must not keep the policy from the bucket for long.
constexpr Duration kTotalsWithin = Duration::Seconds(1);

absl::Status AddTotals(sqlite::Database& db, std::string_view query, v1::BucketRecords& out) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement rows, db.Prepare(query));
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool has_row, rows.Step());
    if (!has_row) {
      return absl::OkStatus();
    }
    v1::BucketTotal& total = *out.add_totals();
    total.set_limit(static_cast<uint64_t>(rows.Int64(0)));
    total.set_period(static_cast<uint32_t>(rows.Int64(1)));
    total.set_node(static_cast<uint64_t>(rows.Int64(2)));
    total.set_units(static_cast<uint64_t>(rows.Int64(3)));
    total.set_version(static_cast<uint64_t>(rows.Int64(4)));
  }
}

}  // namespace

absl::Status SpendingSource::Merge(const v1::BucketRecords& records) {
  for (auto next = records.totals().begin(); next != records.totals().end();) {
    v1::ClaimsFrame frame;
    v1::TotalsPage& page = *frame.mutable_totals();
    for (; next != records.totals().end() && page.limit_size() < kTotalsAtOnce; ++next) {
      page.add_limit(next->limit());
      page.add_period(next->period());
      page.add_node(next->node());
      page.add_units(next->units());
      page.add_version(next->version());
    }

    v1::DataPlaneCall call;
    call.set_restore_totals(frame.SerializeAsString());
    AURORA_RETURN_IF_ERROR(traffic::CallDataPlane(config_, call).status());
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<v1::BucketCoverage>> SpendingSource::Read(v1::BucketRecords& out) {
  std::optional<v1::BucketCoverage> end(std::in_place);
  if (uses_saved_totals_) {
    AURORA_RETURN_IF_ERROR(ReadSaved(schema::kSelectLimitTotals, out));
    AURORA_RETURN_IF_ERROR(ReadSaved(schema::kSelectShareTotals, out));
    return end;
  }

  v1::ClaimsFrame request;
  *request.mutable_totals() = cursor_;
  v1::DataPlaneCall call;
  call.set_read_totals(request.SerializeAsString());
  AURORA_ASSIGN_OR_RETURN(const v1::ClaimsFrame response,
                          peers::kLimitTotals.Decode(traffic::CallDataPlane(config_, call, kTotalsWithin)));

  // The cursor means nothing to a data plane that has restarted.
  const v1::TotalsPage& page = response.totals();
  if (cursor_.life() != 0 && cursor_.life() != page.life()) {
    cursor_.Clear();
    return std::optional<v1::BucketCoverage>();
  }

  for (int i = 0; i < page.limit_size(); ++i) {
    v1::BucketTotal& total = *out.add_totals();
    total.set_limit(page.limit(i));
    total.set_period(page.period(i));
    total.set_node(page.node(i));
    total.set_units(page.units(i));
    total.set_version(page.version(i));
  }
  cursor_.set_life(page.life());
  cursor_.set_since(page.since());
  cursor_.set_round(page.round());
  cursor_.set_place(page.place());
  cursor_.set_cell(page.cell());
  return page.complete() ? end : std::nullopt;
}

bool SpendingSource::HasUnconfirmed() const {
  if (!uses_saved_totals_) {
    return false;  // A data plane that still runs reports its share itself.
  }

  // A file that cannot be read may have a share. The keeper then tries again, and logs the failure.
  v1::BucketRecords share;
  return !ReadSaved(schema::kSelectShareTotals, share).ok() || !share.totals().empty();
}

absl::Status SpendingSource::ReadSaved(std::string_view query, v1::BucketRecords& out) const {
  const std::string path = config_.storage.state_dir + "/limits.db";
  if (!config::Exists(path)) {
    return absl::OkStatus();  // The policy has never had a limit.
  }

  sqlite::Options options;
  options.query_only = true;
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, sqlite::Database::Open(path, options));
  return AddTotals(db, query, out);
}

}  // namespace aurora::bucket
