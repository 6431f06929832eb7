#include "controlplane/policy/backup/backup_dir.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include <sys/stat.h>

#include "shared/base/status.h"

namespace aurora::backup {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kNameBytes = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";
constexpr size_t kNodeIdMax = 64;

uint64_t SizeOf(const std::string& path) {
  std::error_code missing;
  const auto size = fs::file_size(path, missing);
  return missing ? 0 : size;
}

std::string Mebibytes(uint64_t bytes) {
  return std::to_string((bytes + (1U << 20) - 1) >> 20) + " MiB";
}

// Names without the suffix, ascending. `making`: also removes unfinished backups. The caller must be the only one that
// makes backups at that time.
absl::StatusOr<std::vector<std::string>> Names(const std::string& dir, bool making) {
  std::vector<std::string> names;
  std::error_code error;
  fs::directory_iterator entries(dir, error);
  if (error == std::errc::no_such_file_or_directory) {
    return names;
  }
  const std::string half = std::string(kBackupSuffix) + ".tmp";
  for (; !error && entries != fs::directory_iterator(); entries.increment(error)) {
    const std::string file = entries->path().filename().string();
    if (making && file.find(half) != std::string::npos) {
      std::error_code gone;
      fs::remove(entries->path(), gone);
    } else if (file.size() > kBackupSuffix.size() && file.ends_with(kBackupSuffix)) {
      names.push_back(file.substr(0, file.size() - kBackupSuffix.size()));
    }
  }
  if (error) {
    return Internal(dir + ": " + error.message());
  }
  std::sort(names.begin(), names.end());
  return names;
}

bool OnDifferentFileSystems(const std::string& a, const std::string& b) {
  struct stat of_a {};
  struct stat of_b {};
  return ::stat(a.c_str(), &of_a) == 0 && ::stat(b.c_str(), &of_b) == 0 && of_a.st_dev != of_b.st_dev;
}

}  // namespace

std::string BackupPath(const std::string& dir, std::string_view name) {
  return dir + "/" + std::string(name) + std::string(kBackupSuffix);
}

absl::StatusOr<BackupChunk> ReadBackupChunk(const std::string& path, int64_t offset) {
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  // Read after opening: if the file is replaced in between, the etag is the new file's and differs from earlier ones.
  std::error_code error;
  const fs::file_time_type written = fs::last_write_time(path, error);
  if (error == std::errc::no_such_file_or_directory) {
    return NotFound(path + ": " + error.message());
  }
  if (error || !file || !fs::is_regular_file(path, error)) {
    return Internal(path + ": cannot read the file");
  }
  BackupChunk chunk;
  chunk.size = file.tellg();
  if (offset < 0 || offset > chunk.size) {
    return InvalidArgument("offset: " + std::to_string(offset) + " is outside the file, want 0 to " +
                           std::to_string(chunk.size));
  }
  chunk.etag = std::to_string(written.time_since_epoch().count()) + "/" + std::to_string(chunk.size);
  chunk.data.resize(static_cast<size_t>(std::min(kBackupChunkBytes, chunk.size - offset)));
  if (!file.seekg(offset).read(chunk.data.data(), static_cast<std::streamsize>(chunk.data.size()))) {
    return Internal(path + ": cannot read the file");
  }
  return chunk;
}

std::string DefaultBackupName(int64_t unix_ms, std::string_view node_id) {
  const auto seconds = static_cast<std::time_t>(unix_ms / 1000);
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  std::array<char, 32> stamp{};
  std::strftime(stamp.data(), stamp.size(), "%Y%m%dT%H%M%S", &utc);
  std::array<char, 8> millis{};
  std::snprintf(millis.data(), millis.size(), ".%03dZ", static_cast<int>(unix_ms % 1000));
  std::string name = std::string(stamp.data()) + millis.data() + "-" + std::string(node_id.substr(0, kNodeIdMax));
  for (char& c : name) {
    c = kNameBytes.find(c) == std::string_view::npos ? '-' : c;
  }
  return name;
}

absl::StatusOr<std::vector<BackupFile>> ListBackups(const std::string& dir) {
  AURORA_ASSIGN_OR_RETURN(std::vector<std::string> names, Names(dir, false));
  std::vector<BackupFile> out;
  for (auto name = names.rbegin(); name != names.rend(); ++name) {
    BackupFile file;
    const std::string path = BackupPath(dir, *name);
    absl::StatusOr<BackupInfo> info = PeekBackup(path);
    if (info.ok()) {
      file.info = *std::move(info);
    } else {
      file.problem = Std(info.status().message());
    }
    file.info.path = path;
    file.info.bytes = SizeOf(path);
    file.name = std::move(*name);
    out.push_back(std::move(file));
  }
  return out;
}

absl::Status CheckFreeSpace(const std::string& dir, const std::string& aurora_path, const UsageReserve& reserve,
                            uint64_t bytes) {
  std::error_code error;
  const fs::space_info space = fs::space(dir, error);
  if (error) {
    return Internal(dir + ": " + error.message());
  }
  const fs::path state_dir = fs::path(aurora_path).parent_path();
  const uint64_t growth = reserve.log_max_bytes - std::min(reserve.log_max_bytes, SizeOf(state_dir / "traffic.db"));
  const uint64_t for_usage = OnDifferentFileSystems(dir, state_dir) ? 0 : reserve.min_free_bytes + growth;
  const uint64_t wanted = bytes + kBackupReserveBytes + for_usage;
  if (space.available >= wanted) {
    return absl::OkStatus();
  }
  const std::string reserved = ", of which " + Mebibytes(for_usage) + " stay free for usage records";
  return ResourceExhausted("the disk of " + dir + " has " + Mebibytes(space.available) + " free, a backup needs " +
                           Mebibytes(wanted) + (for_usage == 0 ? "" : reserved) +
                           ": free some space or set storage.backup_dir to another volume, nothing was changed");
}

absl::Status CheckBackupRoom(const std::string& dir, const std::string& aurora_path, const UsageReserve& reserve) {
  std::error_code error;
  if (fs::create_directories(dir, error) && !error) {
    fs::permissions(dir, fs::perms::owner_all, error);
  }
  if (error) {
    return Internal(dir + ": cannot be created: " + error.message());
  }
  AURORA_ASSIGN_OR_RETURN(const std::vector<std::string> names, Names(dir, true));
  if (names.size() >= kBackupsMax) {
    return ResourceExhausted(dir + " holds " + std::to_string(names.size()) + " backups, at most " +
                             std::to_string(kBackupsMax) + " are kept: delete the ones that are not needed");
  }
  return CheckFreeSpace(dir, aurora_path, reserve, SizeOf(aurora_path) + SizeOf(aurora_path + "-wal"));
}

int64_t NewestBackupMs(const std::string& dir) {
  const auto names = Names(dir, false);
  int64_t newest = 0;
  if (names.ok()) {
    for (const std::string& name : *names) {
      std::error_code error;
      const auto written = fs::last_write_time(BackupPath(dir, name), error);
      if (!error) {
        const auto at = std::chrono::file_clock::to_sys(written).time_since_epoch();
        newest = std::max<int64_t>(newest, std::chrono::duration_cast<std::chrono::milliseconds>(at).count());
      }
    }
  }
  return newest;
}

}  // namespace aurora::backup
