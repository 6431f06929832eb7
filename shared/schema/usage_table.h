// Makes the rows of traffic.db readable as one table `usage`: first those of usage_row, then those packed in
// usage_batch. Source: shared/schema/traffic_db.h. Thread: the database's. Errors: reading a damaged batch ends the
// statement with DataLoss.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "shared/schema/usage_batch.h"
#include "shared/sqlite/database.h"
#include "shared/sqlite/row_source.h"

namespace aurora::schema {

// Adds the read-only table to this connection. kUsageFields says which fields are its columns.
absl::Status ExposeUsage(sqlite::Database& db);

// Visits the same rows without SQL, which is several times faster, until `visit` returns false. The texts of a row are
// valid during the call. It may skip rows in which no field contains `text`, which is several times faster again.
// `proceed` gets the highest id of each batch before that is read or skipped, and ends the scan with false.
using UsageProgress = std::function<bool(int64_t id)>;
using UsageVisitor = absl::FunctionRef<bool(const UsageRow&)>;
absl::Status ForEachUsageRow(sqlite::Database& db, const sqlite::IdRange& range, UsageVisitor visit,
                             std::string_view text = {}, const UsageProgress& proceed = {});
// The same for the rows of usage_batch with these ids, which must descend. Ids without a row are skipped.
absl::Status ForUsageRows(sqlite::Database& db, std::span<const int64_t> ids, UsageVisitor visit,
                          const UsageProgress& proceed);

}  // namespace aurora::schema
