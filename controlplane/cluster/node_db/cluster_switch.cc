#include "controlplane/cluster/node_db/cluster_switch.h"

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <span>
#include <system_error>
#include <thread>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "controlplane/cluster/node_db/unused.h"
#include "shared/base/status.h"
#include "shared/log/log.h"
#include "shared/rolepage/lock_file.h"
#include "shared/rolepage/switch_file.h"

namespace aurora::identity {
namespace {

// aurora.db is the last one. As long as it is there, any version starts in the former cluster and records that start.
constexpr std::array kFilesOfCluster = {
    "serving",          "serving.left",  "role.pb",         "former_members.pb", "confirmed",
    "api_key",          "keys",          "limits.db",       "sessions.counts",   "restored.fingerprints",
    "traffic_index.db", "usage_sums.db", "usage_totals.db", "audit_copies.db",   "traffic.db",
    "peers.pb",         "election.db",   "aurora.db"};
// The node counts as set up for its bucket until the last of these is gone.
constexpr std::array kFilesOfSetup = {"settings_policy", "cluster"};

std::string JoiningPath(const std::string& state_dir) {
  return state_dir + "/joining";
}

bool FileExists(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0;
}

absl::Status FileError(const std::string& path) {
  return Internal(path + ": " + std::generic_category().message(errno));
}

absl::Status SyncPath(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) {
    return FileError(path);
  }
  absl::Status status = ::fsync(fd) == 0 ? absl::OkStatus() : FileError(path);
  ::close(fd);
  return status;
}

absl::Status RenameFile(const std::string& from, const std::string& to) {
  return std::rename(from.c_str(), to.c_str()) == 0 ? absl::OkStatus() : FileError(from);
}

std::optional<ClusterSwitch> ReadSwitch(const std::string& path) {
  ClusterSwitch read;
  std::ifstream file(path);
  if (!(file >> read.former_uid >> read.cluster_id)) {
    return std::nullopt;
  }
  file >> read.gossip_addr;
  return read;
}

absl::StatusOr<rolepage::LockFile> AwaitDataPlaneLock(const std::string& state_dir, Duration patience) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::microseconds(patience.micros());
  while (true) {
    auto lock = rolepage::LockFile::Acquire(state_dir + "/dataplane.lock");
    if (!absl::IsUnavailable(lock.status()) || std::chrono::steady_clock::now() >= deadline) {
      return lock;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}

absl::Status CheckStillUnused(const std::string& state_dir) {
  if (FileExists(state_dir + "/aurora.db") && !UnusedMarkIsCurrent(state_dir)) {
    return FailedPrecondition("its cluster has been used, or another version has run meanwhile");
  }
  AURORA_ASSIGN_OR_RETURN(const bool used, UseSearch(state_dir).FindsUse());
  return used ? FailedPrecondition("it has accepted a write or served a request meanwhile") : absl::OkStatus();
}

// The mark goes too, so that the node does not interrupt its service for the same switch again.
absl::Status CancelSwitch(const std::string& state_dir, const absl::Status& why) {
  log::Warn("this node stays in its cluster", {{"why", why}});
  RemoveUnusedMark(state_dir);
  const std::string path = rolepage::SwitchFilePath(state_dir);
  return ::unlink(path.c_str()) == 0 ? absl::OkStatus() : FileError(path);
}

absl::Status CheckNoApiWrite(const std::string& state_dir) {
  AURORA_ASSIGN_OR_RETURN(const bool has_write, FindsApiWrite(state_dir));
  return has_write ? FailedPrecondition("it has accepted a write meanwhile") : absl::OkStatus();
}

// A database moves before its journal. Without the journal it would look like an earlier state of itself.
absl::Status MoveFiles(std::span<const char* const> files, const std::string& state_dir, const std::string& folder) {
  for (const char* file : files) {
    for (const char* suffix : {"", "-wal", "-shm"}) {
      const std::string name = std::string("/") + file + suffix;
      if (!FileExists(state_dir + name)) {
        continue;
      }

      // A data plane of an older version may have created a file again since an interrupted attempt.
      std::string target = folder + name;
      while (FileExists(target)) {
        target += ".later";
      }
      AURORA_RETURN_IF_ERROR(RenameFile(state_dir + name, target));
    }
  }
  AURORA_RETURN_IF_ERROR(SyncPath(folder));
  return SyncPath(state_dir);
}

}  // namespace

absl::Status MoveClusterFiles(const std::string& state_dir, const std::string& folder) {
  return MoveFiles(kFilesOfCluster, state_dir, folder);
}

absl::Status BeginSwitch(const std::string& state_dir, const ClusterSwitch& wanted) {
  const std::string path = rolepage::SwitchFilePath(state_dir);
  const std::string draft = path + ".new";
  std::ofstream file(draft);
  file << wanted.former_uid << '\n' << wanted.cluster_id << '\n' << wanted.gossip_addr << '\n';
  if (!file.flush()) {
    return FileError(draft);
  }

  AURORA_RETURN_IF_ERROR(SyncPath(draft));
  AURORA_RETURN_IF_ERROR(RenameFile(draft, path));
  return SyncPath(state_dir);
}

absl::Status CompleteSwitch(const std::string& state_dir, Duration patience) {
  if (!rolepage::SwitchIsPending(state_dir)) {
    return absl::OkStatus();
  }
  const std::string path = rolepage::SwitchFilePath(state_dir);
  const std::optional<ClusterSwitch> wanted = ReadSwitch(path);
  if (!wanted.has_value()) {
    return CancelSwitch(state_dir, DataLoss(path + " is damaged"));
  }

  // With both locks nothing can be written, so this check is final.
  const absl::StatusOr<rolepage::LockFile> lock = AwaitDataPlaneLock(state_dir, patience);
  if (!lock.ok()) {
    return CancelSwitch(state_dir, WithContext("its data plane has not stopped", lock.status()));
  }
  const bool is_through_bucket = wanted->gossip_addr == kThroughBucket;
  const absl::Status unused = is_through_bucket ? CheckNoApiWrite(state_dir) : CheckStillUnused(state_dir);
  if (!unused.ok()) {
    return CancelSwitch(state_dir, unused);
  }

  const std::string folder = FormerStateDir(state_dir, *wanted);
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) {
    return CancelSwitch(state_dir, FileError(folder));
  }
  AURORA_RETURN_IF_ERROR(MoveClusterFiles(state_dir, folder));
  if (!is_through_bucket) {
    return RenameFile(path, JoiningPath(state_dir));
  }

  AURORA_RETURN_IF_ERROR(MoveFiles(kFilesOfSetup, state_dir, folder));
  log::Warn("this node has left its new cluster for that of its bucket", {{"former_files", folder}});
  return ::unlink(path.c_str()) == 0 ? absl::OkStatus() : FileError(path);
}

std::optional<ClusterSwitch> CompletedSwitch(const std::string& state_dir) {
  return ReadSwitch(JoiningPath(state_dir));
}

void EndSwitch(const std::string& state_dir) {
  ::unlink(JoiningPath(state_dir).c_str());
}

std::string FormerStateDir(const std::string& state_dir, const ClusterSwitch& done) {
  return state_dir + "/former-" + done.former_uid;
}

}  // namespace aurora::identity
