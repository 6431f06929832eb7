#include "shared/rolepage/serving_mark.h"

#include <filesystem>
#include <fstream>
#include <system_error>

#include <fcntl.h>
#include <unistd.h>

#include "shared/base/status.h"

namespace aurora::rolepage {
namespace {

std::string MarkPath(const std::string& state_dir, bool left) {
  return state_dir + (left ? "/serving.left" : "/serving");
}

absl::Status RemoveMark(const std::string& path) {
  std::error_code error;
  std::filesystem::remove(path, error);
  return error ? Unavailable(path + ": " + error.message()) : absl::OkStatus();
}

}  // namespace

// If both files exist, `serving` wins.
std::optional<ServingMark> ReadServingMark(const std::string& state_dir) {
  for (const bool left : {false, true}) {
    std::ifstream file(MarkPath(state_dir, left));
    std::string role;
    uint64_t epoch = 0;
    if (file >> role >> epoch && (role == "leaf" || role == "hub")) {
      return ServingMark{role == "leaf", epoch, left};
    }
  }
  return std::nullopt;
}

absl::Status WriteServingMark(const std::string& state_dir, const std::optional<ServingMark>& mark) {
  if (!mark.has_value()) {
    AURORA_RETURN_IF_ERROR(RemoveMark(MarkPath(state_dir, /*left=*/false)));
    return RemoveMark(MarkPath(state_dir, /*left=*/true));
  }

  const std::string path = MarkPath(state_dir, mark->left);
  const std::string draft = path + ".new";
  std::ofstream file(draft, std::ios::trunc);
  file << (mark->leaf ? "leaf " : "hub ") << mark->epoch << "\n";
  file.close();
  if (!file) {
    return Unavailable(draft + " cannot be written");
  }

  std::error_code error;
  std::filesystem::rename(draft, path, error);
  return error ? Unavailable(path + ": " + error.message()) : RemoveMark(MarkPath(state_dir, !mark->left));
}

absl::Status MarkAsLeft(const std::string& state_dir) {
  const std::string path = MarkPath(state_dir, /*left=*/false);
  std::error_code error;
  std::filesystem::rename(path, MarkPath(state_dir, /*left=*/true), error);
  if (error) {
    AURORA_RETURN_IF_ERROR(RemoveMark(path));  // no mark is as safe, and needs no room in the directory
  }

  const int directory = ::open(state_dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) {
    return Unavailable(state_dir + " cannot be opened");
  }
  const bool synced = ::fsync(directory) == 0;
  ::close(directory);
  return synced ? absl::OkStatus() : Unavailable(state_dir + " cannot be synced");
}

std::string OverrideCommand(const std::string& state_dir) {
  return "mv " + MarkPath(state_dir, /*left=*/true) + " " + MarkPath(state_dir, /*left=*/false);
}

}  // namespace aurora::rolepage
