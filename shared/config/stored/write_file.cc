#include "shared/config/stored/write_file.h"

#include <cerrno>
#include <cstdio>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "absl/cleanup/cleanup.h"
#include "shared/base/status.h"

namespace aurora::config {
namespace {

absl::Status NotWritten(const std::string& path) {
  return Unavailable(path + " cannot be written: " + std::generic_category().message(errno));
}

}  // namespace

absl::Status ReplaceFile(const std::string& path, std::string_view content, mode_t mode) {
  const std::string draft = path + ".new";
  ::unlink(draft.c_str());
  const int fd = ::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  if (fd < 0) {
    return NotWritten(path);
  }
  const absl::Cleanup close_draft = [&] {
    ::close(fd);
    ::unlink(draft.c_str());
  };

  while (!content.empty()) {
    const ssize_t written = ::write(fd, content.data(), content.size());
    if (written < 0) {
      return NotWritten(path);
    }
    content.remove_prefix(static_cast<size_t>(written));
  }

  if (::fchmod(fd, mode) != 0 || ::fsync(fd) != 0 || std::rename(draft.c_str(), path.c_str()) != 0) {
    return NotWritten(path);
  }
  return SyncParent(path);
}

absl::Status DeleteFile(const std::string& path) {
  if (::unlink(path.c_str()) != 0) {
    return errno == ENOENT ? absl::OkStatus() : NotWritten(path);
  }
  return SyncParent(path);
}

absl::Status SyncParent(const std::string& path) {
  const std::string parent = path.substr(0, path.rfind('/') + 1) + ".";
  const int fd = ::open(parent.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) {
    return NotWritten(path);
  }
  const absl::Cleanup close_parent = [fd] { ::close(fd); };
  return ::fsync(fd) == 0 ? absl::OkStatus() : NotWritten(path);
}

bool Exists(const std::string& path) {
  struct stat file{};
  return ::stat(path.c_str(), &file) == 0;
}

}  // namespace aurora::config
