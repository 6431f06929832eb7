#include "dataplane/telemetry/metering/earlier_run.h"

#include <algorithm>

#include "shared/base/status.h"
#include "shared/schema/traffic_db.h"
#include "shared/schema/usage_batch.h"

namespace aurora::metering {

absl::StatusOr<std::vector<DiscoveredList>> LoadDiscovered(const std::string& path) {
  std::vector<DiscoveredList> lists;
  const absl::Status there = sqlite::FileIdentity::OfPath(path).status();
  if (absl::IsNotFound(there)) {
    return lists;
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenTrafficForRead(path));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement rows,
                          db.Prepare("SELECT provider, model, fetched_at_ms FROM discovered_model "
                                     "ORDER BY provider, model"));
  while (true) {
    AURORA_ASSIGN_OR_RETURN(bool row, rows.Step());
    if (!row) {
      return lists;
    }
    if (lists.empty() || lists.back().provider != rows.Text(0)) {
      lists.push_back({std::string(rows.Text(0)), {}, 0});
    }
    lists.back().models.emplace_back(rows.Text(1));
    lists.back().fetched_unix_ms = std::max(lists.back().fetched_unix_ms, rows.Int64(2));
  }
}

absl::StatusOr<std::set<std::string>> LoadProvidersWithCosts(const std::string& path) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenTrafficForRead(path));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement batches, db.Prepare("SELECT data FROM usage_batch ORDER BY last_id DESC"));
  std::set<std::string> providers;
  for (int64_t read = 0; read < kSurveyedRowsMax;) {
    AURORA_ASSIGN_OR_RETURN(const bool more, batches.Step());
    if (!more) {
      break;
    }
    std::vector<schema::UsageRow> rows;
    if (!schema::DecodeUsageBatch(batches.Blob(0), &rows).ok()) {
      continue;
    }
    read += std::ssize(rows);
    for (const schema::UsageRow& row : rows) {
      if (row.cost_nano_usd > 0) {
        providers.insert(std::string(row.provider));
      }
    }
  }
  return providers;
}

absl::StatusOr<std::vector<DataPlaneEvent>> LoadEvents(const std::string& path) {
  std::vector<DataPlaneEvent> events;
  if (absl::IsNotFound(sqlite::FileIdentity::OfPath(path).status())) {
    return events;
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenTrafficForRead(path));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement rows,
                          db.Prepare("SELECT id, event, detail FROM request_audit WHERE request_id = '' "
                                     "ORDER BY id DESC LIMIT ?1"));
  rows.Bind(1, int64_t{kEarlierEventsMax});
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool row, rows.Step());
    if (!row) {
      std::reverse(events.begin(), events.end());
      return events;
    }
    const std::string_view kind = rows.Text(1);
    const size_t space = std::min(kind.find(' '), kind.size());
    events.push_back({rows.Int64(0), std::string(kind.substr(0, space)),
                      std::string(kind.substr(std::min(space + 1, kind.size()))), std::string(rows.Text(2))});
  }
}

}  // namespace aurora::metering
