#include "controlplane/policy/backup/schedule.h"

#include <algorithm>
#include <cstdlib>
#include <functional>

namespace aurora::backup {
namespace {

// Time for a node to join its cluster, and between attempts that fail.
constexpr int64_t kFirstPauseMs = 60'000;
constexpr int64_t kRetryPauseMs = 300'000;

}  // namespace

bool Schedule::TakeTurn(int64_t now_ms, int64_t newest_ms) {
  if (!paused_at_ms_.has_value()) {
    paused_at_ms_ = now_ms;
  }
  const int64_t pause_ms = std::min(interval_ms_, attempted_ ? kRetryPauseMs : kFirstPauseMs);
  // The clock may have been set back.
  if (interval_ms_ == 0 || std::abs(now_ms - *paused_at_ms_) < pause_ms ||
      std::abs(now_ms - newest_ms) < interval_ms_) {
    return false;
  }
  paused_at_ms_ = now_ms;
  attempted_ = true;
  return true;
}

std::vector<std::string> ExpiredBackups(std::vector<BackupFile> files, const BackupInfo& made, int64_t keep) {
  std::erase_if(files, [&made](const BackupFile& file) {
    const bool same_owner =
        file.info.cluster_id == made.cluster_id && (!made.cluster_id.empty() || file.info.node_uid == made.node_uid);
    return !file.name.starts_with(kScheduledPrefix) || !same_owner || file.info.path == made.path;
  });
  std::ranges::sort(files, std::greater(), [](const BackupFile& file) { return file.info.created_ms; });
  std::vector<std::string> expired;
  bool has_complete = made.contents.lacks.empty();
  for (const BackupFile& file : files) {
    const bool complete = file.info.contents.lacks.empty();
    if (--keep <= 0 && (has_complete || !complete)) {
      expired.push_back(file.info.path);
    }
    has_complete = has_complete || complete;
  }
  return expired;
}

}  // namespace aurora::backup
