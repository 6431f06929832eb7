#include "shared/sqlite/scrubber.h"

#include <algorithm>
#include <span>
#include <vector>

#include <sqlite3.h>

#include "shared/base/status.h"
#include "shared/sqlite/status.h"

namespace aurora::sqlite {
namespace {

constexpr int64_t kScrubbedBytesPerStep = int64_t{8} << 20;
constexpr uint8_t kIndexLeaf = 0x0a;
constexpr uint8_t kTableLeaf = 0x0d;
// Overflow and freelist pages begin with a page number. Below this one, its first byte is not the type of a leaf.
constexpr int64_t kScrubbedPagesMax = int64_t{kIndexLeaf} << 24;

// Returns the space between the cell pointers and the cells of a leaf. Other pages hold no copies of rows.
std::span<uint8_t> UnallocatedSpaceOf(std::span<uint8_t> page) {
  constexpr size_t kLeafHeaderBytes = 8;
  if (page[0] != kTableLeaf && page[0] != kIndexLeaf) {
    return {};
  }
  const size_t cells = size_t{page[3]} << 8 | page[4];
  const size_t stored_end = size_t{page[5]} << 8 | page[6];
  const size_t begin = kLeafHeaderBytes + 2 * cells;
  const size_t end = stored_end == 0 ? size_t{1} << 16 : stored_end;
  return begin < end && end <= page.size() ? page.subspan(begin, end - begin) : std::span<uint8_t>();
}

absl::Status FileStatus(int code) {
  return code == SQLITE_OK ? absl::OkStatus() : FromSqlite(code, nullptr, "scrubbing the file");
}

// Pages count from 1. The first one has the schema, and another layout.
absl::Status ZeroUnallocatedSpace(sqlite3_file& file, int64_t first_page, int64_t last_page, int64_t page_bytes) {
  std::vector<uint8_t> page(static_cast<size_t>(page_bytes));
  bool has_written = false;
  for (int64_t number = std::max<int64_t>(first_page, 2); number <= last_page; ++number) {
    const int64_t offset = (number - 1) * page_bytes;
    AURORA_RETURN_IF_ERROR(FileStatus(file.pMethods->xRead(&file, page.data(), static_cast<int>(page_bytes), offset)));

    const std::span<uint8_t> space = UnallocatedSpaceOf(page);
    if (std::ranges::any_of(space, [](uint8_t byte) { return byte != 0; })) {
      std::ranges::fill(space, 0);
      const int64_t at = offset + (space.data() - page.data());
      const int written = file.pMethods->xWrite(&file, space.data(), static_cast<int>(space.size()), at);
      AURORA_RETURN_IF_ERROR(FileStatus(written));
      has_written = true;
    }
  }
  return has_written ? FileStatus(file.pMethods->xSync(&file, SQLITE_SYNC_NORMAL)) : absl::OkStatus();
}

// Returns false if a reader or another checkpoint has kept a part of the journal from the file.
absl::StatusOr<bool> CheckpointWholly(sqlite3* db, int mode) {
  int in_journal = 0;
  int copied = 0;
  const int code = sqlite3_wal_checkpoint_v2(db, "main", mode, &in_journal, &copied);
  if (code != SQLITE_OK && (code & 0xff) != SQLITE_BUSY) {
    return FromSqlite(code, db, "checkpoint");
  }
  return code == SQLITE_OK && in_journal == copied;
}

}  // namespace

absl::StatusOr<bool> Scrubber::Step(Database& db) {
  if (last_page_ > 0) {
    AURORA_RETURN_IF_ERROR(ScrubSomePages(db));
    return false;
  }

  sqlite3* const handle = db.db_.get();
  AURORA_ASSIGN_OR_RETURN(const int64_t busy_timeout_ms, db.QueryInt64("PRAGMA busy_timeout"));
  sqlite3_busy_timeout(handle, 0);
  absl::StatusOr<bool> is_empty = CheckpointWholly(handle, SQLITE_CHECKPOINT_TRUNCATE);
  sqlite3_busy_timeout(handle, static_cast<int>(busy_timeout_ms));
  return is_empty;
}

absl::Status Scrubber::ScrubSomePages(Database& db) {
  // While the file has the whole journal and this connection has the write lock, nothing else writes to the file.
  sqlite3* const handle = db.db_.get();
  AURORA_ASSIGN_OR_RETURN(const int64_t version, db.DataVersion());
  AURORA_ASSIGN_OR_RETURN(const bool is_whole, CheckpointWholly(handle, SQLITE_CHECKPOINT_PASSIVE));
  if (!is_whole) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(const Transaction lock, Transaction::Begin(db));
  AURORA_ASSIGN_OR_RETURN(const int64_t locked_version, db.DataVersion());
  if (locked_version != version) {
    return absl::OkStatus();
  }

  AURORA_ASSIGN_OR_RETURN(const int64_t pages, db.QueryInt64("PRAGMA page_count"));
  AURORA_ASSIGN_OR_RETURN(const int64_t page_bytes, db.QueryInt64("PRAGMA page_size"));
  if (pages >= kScrubbedPagesMax) {
    return FailedPrecondition(db.path() + " is too large to be scrubbed");
  }
  sqlite3_file* file = nullptr;
  AURORA_RETURN_IF_ERROR(
      FileStatus(sqlite3_file_control(handle, "main", SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&file))));

  const int64_t last = std::min(last_page_, pages);
  const int64_t first = std::max<int64_t>(last - kScrubbedBytesPerStep / page_bytes + 1, 1);
  AURORA_RETURN_IF_ERROR(ZeroUnallocatedSpace(*file, first, last, page_bytes));
  last_page_ = first - 1;

  // A cached page would bring its old bytes back with its next change.
  sqlite3_db_release_memory(handle);
  return absl::OkStatus();
}

}  // namespace aurora::sqlite
