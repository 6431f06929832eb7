// BackupDir: the folder with the backups, each in a file NAME.backup, and the check whether there is room for another
// one.
// Thread: any. Units: bytes, Unix milliseconds.
// Bounds: kBackupsMax files; a further backup is rejected. kBackupReserveBytes of the disk stay free for the policy
// database, and the UsageReserve too if the state directory is on the same file system.
// Errors: ResourceExhausted = too many backups or too little room, with the numbers; otherwise the system's. The caller
// checks that names contain no '/'.
// Always: unfinished files of a crash (*.backup.tmp) do not count as backups; making the next backup removes them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/policy/backup/backup.h"

namespace aurora::backup {

inline constexpr size_t kBackupsMax = 100;
inline constexpr uint64_t kBackupReserveBytes = uint64_t{32} << 20;
inline constexpr std::string_view kBackupSuffix = ".backup";

std::string BackupPath(const std::string& dir, std::string_view name);
// "20261126T095807.123Z-NODE", which sorts by time. A long `node_id` is cut, and characters that a name may not contain
// become '-'.
std::string DefaultBackupName(int64_t unix_ms, std::string_view node_id);

struct BackupFile {
  std::string name;
  BackupInfo info;      // as described in the file, not verified; path and bytes are always set
  std::string problem;  // why the file cannot be used, as far as a quick look tells
};
// Sorted by name, the last first. A missing folder has no backups.
absl::StatusOr<std::vector<BackupFile>> ListBackups(const std::string& dir);

// A chunk fits into one frame between nodes, so a download can be forwarded.
inline constexpr int64_t kBackupChunkBytes = int64_t{512} << 10;

struct BackupChunk {
  std::string data;
  int64_t size = 0;  // of the whole file
  std::string etag;  // changes when the file is replaced
};
// Errors: NotFound; InvalidArgument if `offset` is outside the file.
absl::StatusOr<BackupChunk> ReadBackupChunk(const std::string& path, int64_t offset);

// The space that usage recording needs.
struct UsageReserve {
  uint64_t min_free_bytes = 0;
  uint64_t log_max_bytes = 0;  // traffic.db, beside aurora.db, must be able to grow to this size
};

// Whether `bytes` more may be written to `dir`.
absl::Status CheckFreeSpace(const std::string& dir, const std::string& aurora_path, const UsageReserve& reserve,
                            uint64_t bytes);
// Call this before making a backup of `aurora_path` in `dir`, for one backup at a time. It creates the folder with
// access for its owner only.
absl::Status CheckBackupRoom(const std::string& dir, const std::string& aurora_path, const UsageReserve& reserve = {});
// When the newest file of `dir` was written; 0: there is none.
int64_t NewestBackupMs(const std::string& dir);

}  // namespace aurora::backup
