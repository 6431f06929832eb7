// Writer: writes finished requests to traffic.db, on a thread of its own. Source: shared/schema/traffic_db.h.
// Thread: the constructor opens the file on the caller's thread; everything later runs on the writer's, including
// on_alarm. The Save functions and counters may be called from any thread.
// Units: a record is written within 50 ms, in a transaction of at most 256 records of each ring. Requests are served in
// the pauses between them.
// Every 60 s old rows are deleted in batches of 2000.
// Errors: never fatal. While the file cannot be written (error, disk nearly full, directory missing), the alarm is on
// and the file is opened again each second. Each ring then keeps its newest 2048 records; older ones are dropped and
// counted.
// Lifetime: the rings must outlive the writer. Always: a metered record becomes exactly one row, or one count in
// dropped_*.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "dataplane/telemetry/metering/notes.h"
#include "dataplane/telemetry/metering/pending_charges.h"
#include "dataplane/telemetry/metering/reprice.h"
#include "dataplane/telemetry/metering/team_spend.h"
#include "dataplane/telemetry/metering/usage_ring.h"
#include "shared/base/time.h"

namespace aurora::v1 {
class Erasure;
}

namespace aurora::metering {

struct Options {
  std::string path;
  std::string node_id;
  uint64_t min_free_bytes = uint64_t{64} << 20;
  Duration max_age = Duration::Max();  // age of rows, measured from the start of the request
  uint64_t max_bytes = 0;              // size of the file without its free pages and kept texts; 0 = no limit
  Duration texts_max_age = Duration::Max();
  uint64_t texts_max_bytes = UINT64_MAX;
  Duration flush_every = Duration::Millis(50);
  Duration upkeep_every = Duration::Seconds(60);
  Duration retry_every = Duration::Seconds(1);
  // Called at each change. `why`: the reason why rows are not written; empty when they are written again.
  std::function<void(std::string_view why)> on_alarm;
  // Called when the file turns out to be deleted or replaced. May be empty.
  std::function<void()> on_lost;
  // Called for each metered request that has no price, or whose objects have no owner. May be empty.
  std::function<void(const model::UsageRecord& record)> on_unpriced;
  // Called once for all records, with the first `count` of a ring before they leave it. May be empty.
  std::function<void(const UsageRing& ring, size_t count, int64_t unix_s)> on_records;
  // Returns the present in Unix microseconds, by the clock that dates the records; empty = ask the system.
  std::function<int64_t()> now_us;
  // Free bytes of the file system at `path`; empty = ask the system.
  std::function<absl::StatusOr<uint64_t>(const std::string& path)> free_bytes;
};

// Rows of `counter` in traffic.db: the number of usage rows lost in all runs, by reason.
inline constexpr std::string_view kLostRing = "usage_lost_ring";
inline constexpr std::string_view kLostDisk = "usage_lost_disk";

struct Counters {
  uint64_t written = 0;
  uint64_t dropped_ring = 0;  // a ring was full
  uint64_t dropped_disk = 0;  // the file could not be written
  uint64_t errors = 0;        // failed opens, drains and upkeeps
  bool alarm = false;
};

class Writer {
 public:
  Writer(Options options, std::vector<UsageRing*> rings);
  ~Writer();  // calls Stop
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  // Writes the records in the rings and ends the thread. Records pushed later are not written. May be called
  // repeatedly.
  void Stop();

  // Call it after each push into a ring. An idle writer otherwise finds the record only seconds later.
  void OnPushed();

  // Replaces the stored list of `provider`. The list is kept in memory until it is written.
  void SaveDiscovered(std::string provider, std::vector<std::string> models,
                      std::vector<ListedRetirement> retirements = {});
  // Replaces the stored errors of lists that cannot be read.
  void SaveListErrors(std::vector<ListError> errors);
  // Replaces the stored list of models without a price.
  void SaveUnpriced(std::vector<ProviderModel> models);
  // Stores an event for the control plane. If the file cannot be written for long, the newest kEventsWaiting are kept.
  static constexpr size_t kEventsWaiting = 1000;
  void SaveEvent(std::string severity, std::string type, std::string text);
  // Stores what was asked and answered. If the file cannot be written for long, the newest kTextsWaiting are kept.
  static constexpr size_t kTextsWaiting = 500;
  void SaveText(model::KeptText text);
  // Stores or settles the charge of a job, at once and in the order of the calls.
  void ChangeCharge(ChargeChange change);
  // Begins an erasure, unless the file has it already. It is dropped while the file cannot be written.
  void Erase(const v1::Erasure& erasure);
  // Computes the costs of stored requests anew. `done` is called on the writer's thread, or at once if another order
  // waits. Unavailable: the file cannot be written now.
  void Reprice(RepriceRange range, ChargeFunction charge, std::function<void(absl::StatusOr<Repriced>)> done);

  Counters counters() const;
  std::vector<TeamSpend::Series> spend() const;

 private:
  class Thread;
  std::unique_ptr<Thread> thread_;
};

}  // namespace aurora::metering
