// TrafficFile: traffic.db opened for writing, with the statements that metering needs. Source:
// shared/schema/traffic_db.h. Thread: one at a time. Errors: SQLite's, as Status; after an error the owner destroys the
// object and opens the file again. Always: no statement stays in the middle of its execution. Ids ascend over all
// batches, and none is below the time at which its request ended.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "dataplane/telemetry/metering/notes.h"
#include "dataplane/telemetry/metering/secrets.h"
#include "dataplane/telemetry/metering/tag_bounds.h"
#include "dataplane/telemetry/metering/usage_ring.h"
#include "shared/base/time.h"
#include "shared/erasure/log_eraser.h"
#include "shared/schema/usage_batch.h"
#include "shared/sqlite/database.h"

namespace aurora::metering {

class TrafficFile {
 public:
  // Limits of a usage batch: the rows that one decoding handles, and the time between the ends of its requests. A batch
  // is deleted as a whole.
  static constexpr size_t kBatchRows = 4096;
  static constexpr Duration kBatchSpan = Duration::Seconds(1);
  static constexpr size_t kRowsPerPause = 64;

  // `pause` is called now and then between two rows of Add.
  static absl::StatusOr<std::unique_ptr<TrafficFile>> Open(const std::string& path,
                                                           std::function<void()> pause);
  explicit TrafficFile(sqlite::Database db) : db_(std::move(db)) {}

  sqlite::Database& db() { return db_; }
  erasure::LogEraser& eraser() { return eraser_; }
  // Runs inside the caller's transaction. Adds the metered ones among the records, which must stay in their ring
  // until Flush.
  absl::Status Add(std::span<const ClientUsage* const> records, std::string_view node_id);
  // The same for the `count` oldest records of one ring.
  absl::Status Add(const UsageRing& ring, size_t count, std::string_view node_id);
  // Writes the added rows.
  absl::Status Flush();
  // Adds `n` to a row of `counter`, for numbers that must survive a restart.
  absl::Status AddToCounter(std::string_view name, uint64_t n);
  absl::Status ReplaceDiscovered(std::string_view provider, const std::vector<std::string>& models,
                                 int64_t now_ms);
  absl::Status ReplaceRetirements(std::string_view provider, const std::vector<ListedRetirement>& retirements);
  // Replaces the errors of all lists that cannot be read.
  absl::Status ReplaceListErrors(const std::vector<ListError>& errors);
  // An event for the control plane (shared/schema/traffic_db.h).
  absl::Status ReplaceUnpriced(const std::vector<ProviderModel>& models);
  absl::Status AddEvent(const DataPlaneEvent& event);
  // Each call is one transaction and deletes about `limit` rows. It returns their number; less than `limit` means that
  // none are left. A batch is deleted once all its requests began before the given time.
  absl::StatusOr<int64_t> DeleteBefore(int64_t started_at_us, int64_t limit);
  absl::StatusOr<int64_t> DeleteOldest(int64_t limit);
  // Size of the used pages, in bytes.
  absl::StatusOr<uint64_t> UsedBytes();
  // Returns at most `pages` free pages to the file system.
  absl::Status Vacuum(int64_t pages);

 private:
  void AddRow(const schema::UsageRow& row);
  absl::StatusOr<int64_t> DeleteBatches(int64_t started_at_us, int64_t limit);

  schema::UsageBatchEncoder batch_;
  TagBounds tag_bounds_;
  SecretBounds secret_bounds_;
  IpAddress client_ = kNoAddress;  // of the latest row
  std::string client_text_;
  int64_t last_id_ = 0;
  bool run_begun_ = false;
  std::function<void()> pause_;
  sqlite::Database db_;
  erasure::LogEraser eraser_{db_};
  sqlite::Statement insert_, delete_list_, insert_list_, delete_before_, delete_audit_, delete_oldest_,
      oldest_batches_, delete_batch_, add_counter_, insert_error_, insert_event_;
};

// Of the file system that holds this file.
absl::StatusOr<uint64_t> FreeBytes(const std::string& path);

}  // namespace aurora::metering
