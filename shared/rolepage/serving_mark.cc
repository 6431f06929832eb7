#include "shared/rolepage/serving_mark.h"

#include <filesystem>
#include <fstream>
#include <system_error>

#include "shared/base/status.h"

namespace aurora::rolepage {
namespace {

std::string MarkPath(const std::string& state_dir) {
  return state_dir + "/serving";
}

}  // namespace

std::optional<ServingMark> ReadServingMark(const std::string& state_dir) {
  std::ifstream file(MarkPath(state_dir));
  std::string role;
  uint64_t epoch = 0;
  if (!(file >> role >> epoch) || (role != "leaf" && role != "hub")) {
    return std::nullopt;
  }
  return ServingMark{role == "leaf", epoch};
}

absl::Status WriteServingMark(const std::string& state_dir, const std::optional<ServingMark>& mark) {
  const std::string path = MarkPath(state_dir);
  std::error_code error;
  if (mark.has_value()) {
    const std::string draft = path + ".new";
    std::ofstream file(draft, std::ios::trunc);
    file << (mark->leaf ? "leaf " : "hub ") << mark->epoch << "\n";
    file.close();
    if (!file) {
      return Unavailable(draft + " cannot be written");
    }
    std::filesystem::rename(draft, path, error);
  } else {
    std::filesystem::remove(path, error);
  }
  return error ? Unavailable(path + ": " + error.message()) : absl::OkStatus();
}

}  // namespace aurora::rolepage
