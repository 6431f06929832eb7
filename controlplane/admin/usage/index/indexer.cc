#include "controlplane/admin/usage/index/indexer.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/usage/block_reads.h"
#include "controlplane/admin/usage/index/postings.h"
#include "controlplane/admin/usage/usage_log.h"
#include "shared/base/status.h"
#include "shared/schema/traffic_db.h"
#include "shared/schema/traffic_index_db.h"

namespace aurora::traffic {
namespace {

// Random ids change most pages of a segment, so new rows wait until there are this many, or until traffic pauses.
constexpr int64_t kTailRows = 1024;
constexpr int64_t kPauseUs = 60 * kSecondUs;
// More cells than this save too little time for their size.
constexpr size_t kSessionCellsMax = 100'000;
// The data plane stops recording usage at min_free_bytes, so the index stops growing earlier.
constexpr int64_t kSpareBytes = int64_t{64} << 20;
constexpr int64_t kPauseAfterRewriteMs = 2000;

void Extend(const schema::UsageRow& row, Segment* segment) {
  segment->first_id = segment->rows == 0 ? row.id : segment->first_id;
  segment->last_id = row.id;
  ++segment->rows;
  segment->oldest_start_us = std::min(segment->oldest_start_us, row.started_at_us);
  segment->newest_start_us = std::max(segment->newest_start_us, row.started_at_us);
  segment->longest_us = std::max(segment->longest_us, LengthUs(row));
}

// The methods that return a bool return whether they have changed the index.
class IndexStep {
 public:
  IndexStep(const IndexOptions& options, int64_t now_ms, sqlite::Database& log, sqlite::Database& index)
      : options_(options), now_us_(now_ms * 1000), log_(log), index_(index) {}

  absl::StatusOr<bool> Run(Rewrites* rewrites) {
    AURORA_ASSIGN_OR_RETURN(const std::vector<Segment> segments, ReadSegments(index_, log_));
    if (const auto invalid = std::ranges::find(segments, false, &Segment::valid); invalid != segments.end()) {
      AURORA_RETURN_IF_ERROR(DeleteSegment(index_, *invalid));
      return true;
    }
    AURORA_ASSIGN_OR_RETURN(const bool must_wait, rewrites == nullptr ? false : IsBeingRewritten(*rewrites));
    if (must_wait) {
      return false;
    }

    AURORA_RETURN_IF_ERROR(CheckFreeSpace());
    AURORA_ASSIGN_OR_RETURN(const bool summed, SumAnySegment(segments));
    return summed ? true : IndexAnyGap(segments);
  }

 private:
  absl::StatusOr<bool> IsBeingRewritten(Rewrites& seen) {
    // The stamps are random, and their whole sum would overflow.
    AURORA_ASSIGN_OR_RETURN(const int64_t stamp,
                            log_.QueryInt64("SELECT sum(coalesce(inserted >> 24, 0) + coalesce(updated >> 24, 0)) "
                                            "FROM usage_stamp"));
    const int64_t now_ms = now_us_ / 1000;
    if (std::exchange(seen.stamp, stamp).value_or(stamp) != stamp) {
      seen.changed_ms = now_ms;
    }
    seen.is_under_way = seen.changed_ms.has_value() && std::abs(now_ms - *seen.changed_ms) < kPauseAfterRewriteMs;
    return seen.is_under_way;
  }

  absl::Status CheckFreeSpace() const {
    std::error_code error;
    const std::filesystem::space_info space = std::filesystem::space(index_.path(), error);
    return !error && static_cast<int64_t>(space.available) - kSpareBytes < options_.min_free_bytes
               ? ResourceExhausted("the free disk space is close to storage.min_free_bytes")
               : absl::OkStatus();
  }

  bool HasRoom(const Segment& segment, int64_t id) const {
    return segment.rows < options_.segment_rows && id / kDayUs <= segment.last_id / kDayUs;
  }

  absl::StatusOr<bool> IndexAnyGap(const std::vector<Segment>& segments) {
    Segment previous{.reach_id = 0};
    for (const Segment& segment : segments) {
      if (previous.reach_id < segment.first_id - 1) {
        AURORA_ASSIGN_OR_RETURN(const bool indexed, IndexAfter(previous, segment.first_id));
        if (indexed) {
          return true;
        }
      }
      previous = segment;
    }
    AURORA_ASSIGN_OR_RETURN(const bool due, IsTailDue(previous.last_id));
    return due ? IndexAfter(previous, INT64_MAX) : false;
  }

  absl::StatusOr<bool> IsTailDue(int64_t after_id) {
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                            log_.Prepare("SELECT sum(row_count), max(last_id) FROM (SELECT row_count, last_id FROM "
                                         "usage_batch WHERE last_id > ?1 ORDER BY last_id LIMIT ?2)"));
    AURORA_RETURN_IF_ERROR(s.Bind(1, after_id).Bind(2, kTailRows).Step().status());
    return s.Int64(0) >= kTailRows || std::abs(now_us_ - s.Int64(1)) >= kPauseUs;
  }

  // Adds the next batches to this segment, or to a new one. A damaged batch stays outside all segments, so that queries
  // read it and report the damage.
  absl::StatusOr<bool> IndexAfter(Segment segment, int64_t before_id) {
    AURORA_ASSIGN_OR_RETURN(
        sqlite::Statement batches,
        log_.Prepare("SELECT last_id, data FROM usage_batch WHERE last_id > ?1 AND last_id < ?2 ORDER BY last_id"));
    batches.Bind(1, segment.last_id).Bind(2, before_id);
    PostingWriter postings;
    std::vector<schema::UsageRow> rows;
    int64_t added = 0;
    while (added < options_.step_rows) {
      AURORA_ASSIGN_OR_RETURN(const bool more, batches.Step());
      const bool intact = more && schema::DecodeUsageBatch(batches.Blob(1), &rows).ok() && !rows.empty() &&
                          rows.back().id == batches.Int64(0);
      const bool fits = intact && HasRoom(segment, rows.back().id);
      if (!more || (!fits && added > 0)) {
        break;
      }
      segment = fits ? segment : Segment();
      if (!intact) {
        continue;
      }
      for (const schema::UsageRow& row : rows) {
        Extend(row, &segment);
        postings.Add(row);
      }
      added += std::ssize(rows);
    }
    AURORA_RETURN_IF_ERROR(added > 0 ? Store(segment, postings) : absl::OkStatus());
    return added > 0;
  }

  absl::Status Store(Segment segment, const PostingWriter& postings) {
    AURORA_ASSIGN_OR_RETURN(const Stamps stamps, ReadStamps(log_, segment.last_id));
    AURORA_RETURN_IF_ERROR(WriteSegment(index_, stamps, &segment));
    return postings.Write(index_, segment);
  }

  // Sums are not worth computing for a segment that still grows, or that retention is deleting.
  absl::StatusOr<bool> SumAnySegment(const std::vector<Segment>& segments) {
    for (const Segment& segment : segments) {
      const bool grows = &segment == &segments.back() &&
                         HasRoom(segment, segment.reach_id == INT64_MAX ? now_us_ : segment.reach_id + 1);
      if (!segment.summed && !grows && segment.whole) {
        AURORA_RETURN_IF_ERROR(SumSessions(segment));
        return true;
      }
    }
    return false;
  }

  absl::Status SumSessions(const Segment& segment) {
    sums::Cells cells({.unit = sums::TimeUnit::kDay});
    RowAdder adder({}, &cells);
    const auto add = [&](const schema::UsageRow& row) {
      adder.AddBySession(row, "");
      return cells.size() <= kSessionCellsMax;
    };
    const absl::Status read = schema::ForEachUsageRow(log_, {segment.first_id, segment.last_id}, add);
    AURORA_RETURN_IF_ERROR(absl::IsDataLoss(read) ? absl::OkStatus() : read);
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, index_.Prepare("INSERT OR REPLACE INTO session_sums VALUES (?1, ?2)"));
    if (read.ok() && cells.size() <= kSessionCellsMax) {  // Without cells, reports read the rows.
      s.BindBlob(2, cells.Encode());
    }
    AURORA_RETURN_IF_ERROR(s.Bind(1, segment.id).Run());
    AURORA_ASSIGN_OR_RETURN(const Stamps stamps, ReadStamps(log_, segment.last_id));
    return index_.Execute(
        absl::StrCat("UPDATE segment SET summed_stamp = ", stamps.updated, " WHERE id = ", segment.id));
  }

  const IndexOptions& options_;
  const int64_t now_us_;
  sqlite::Database& log_;
  sqlite::Database& index_;
};

absl::StatusOr<bool> RunIndexStep(const IndexOptions& options, int64_t now_ms, sqlite::Database& log,
                                  const std::string& path, Rewrites* rewrites) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database index, schema::OpenTrafficIndex(path));
  AURORA_ASSIGN_OR_RETURN(const sqlite::Transaction snapshot, sqlite::Transaction::BeginRead(log));
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(index));
  AURORA_ASSIGN_OR_RETURN(const bool changed, IndexStep(options, now_ms, log, index).Run(rewrites));
  AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
  // Each query opens the file, and would have to read the whole journal first.
  AURORA_RETURN_IF_ERROR(changed ? index.Execute("PRAGMA wal_checkpoint(TRUNCATE)") : absl::OkStatus());
  return !changed;
}

void DeleteIndexIfDamaged(const std::string& path) {
  if (absl::StatusOr<sqlite::Database> index = schema::OpenTrafficIndex(path); index.ok() && index->QuickCheck().ok()) {
    return;
  }
  for (const char* const ending : {"-wal", "-shm", ""}) {
    std::error_code ignored;  // The next step reports what is still wrong.
    std::filesystem::remove(path + ending, ignored);
  }
}

}  // namespace

absl::StatusOr<bool> UpdateIndex(const IndexOptions& options, int64_t now_ms, Rewrites* rewrites) {
  AURORA_ASSIGN_OR_RETURN(UsageLog log, UsageLog::Open(options.traffic_path, std::nullopt));
  if (log.db() == nullptr) {
    return true;
  }
  const std::string path = schema::TrafficIndexPath(options.traffic_path);
  absl::StatusOr<bool> done = RunIndexStep(options, now_ms, *log.db(), path, rewrites);
  if (absl::IsDataLoss(done.status())) {
    DeleteIndexIfDamaged(path);
  }
  return done;
}

}  // namespace aurora::traffic
