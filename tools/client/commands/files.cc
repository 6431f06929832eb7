#include "tools/client/commands/files.h"

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <thread>

#include <fcntl.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shared/base/status.h"
#include "shared/base/utf8.h"
#include "shared/config/toml_file.h"

namespace aurora::client {
namespace {

absl::Status FileError(const std::string& path) {
  return Unavailable(path + ": " + std::generic_category().message(errno));
}

// A failure shows when the file is opened.
void MakeParents(const std::string& path) {
  for (size_t at = path.find('/', 1); at != std::string::npos; at = path.find('/', at + 1)) {
    ::mkdir(path.substr(0, at).c_str(), 0700);
  }
}

bool WriteAndSync(int fd, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(fd, text.data(), text.size());
    if (written < 0) {
      return false;
    }
    text.remove_prefix(static_cast<size_t>(written));
  }
  return ::fsync(fd) == 0;
}

}  // namespace

std::string Variable(const std::string& name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): these commands have one thread
  const char* const value = std::getenv(name.c_str());
  return value == nullptr ? "" : value;
}

std::string Folder(const std::string& variable, const std::string& below_home) {
  std::filesystem::path folder = Variable(variable);
  if (folder.empty()) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): these commands have one thread
    const passwd* const user = Variable("HOME").empty() ? ::getpwuid(::getuid()) : nullptr;
    folder = std::filesystem::path(user == nullptr ? Variable("HOME") : user->pw_dir) / below_home;
  }
  std::error_code ignored;
  return (std::filesystem::absolute(folder, ignored) / "").parent_path();
}

std::string OwnFolder() {
  return Folder("XDG_CONFIG_HOME", ".config") + "/aurora";
}

absl::StatusOr<FileText> ReadText(const std::string& path) {
  absl::StatusOr<std::string> text = config::ReadFile(path, size_t{64} << 20);
  if (!text.ok() && ::access(path.c_str(), F_OK) != 0 && errno == ENOENT) {
    return FileText();
  }
  if (!text.ok()) {
    return Unavailable(path + ": " + std::string(text.status().message()));
  }
  if (!IsUtf8(*text) || text->find('\0') != std::string::npos) {
    return Unavailable(path + ": save this file as UTF-8");
  }
  return FileText(*std::move(text));
}

absl::Status WriteText(const std::string& path, const FileText& text, FileMode mode) {
  std::error_code error;
  const std::filesystem::path target = std::filesystem::weakly_canonical(path, error);
  if (error) {
    return Unavailable(path + ": " + error.message());
  }
  if (!text) {
    return ::unlink(target.c_str()) == 0 || errno == ENOENT ? absl::OkStatus() : FileError(path);
  }
  MakeParents(target);
  std::string temporary = target.string() + ".XXXXXX";
  const int fd = ::mkostemp(temporary.data(), O_CLOEXEC);
  if (fd < 0) {
    return FileError(path);
  }
  if (struct stat old = {}; mode == FileMode::kUnchanged && ::stat(target.c_str(), &old) == 0) {
    ::fchmod(fd, old.st_mode & 0777);
  }
  const bool written = WriteAndSync(fd, *text) && ::rename(temporary.c_str(), target.c_str()) == 0;
  absl::Status status = written ? absl::OkStatus() : FileError(path);
  ::close(fd);
  if (!written) {
    ::unlink(temporary.c_str());
  } else if (const int folder = ::open(target.parent_path().c_str(), O_RDONLY | O_CLOEXEC); folder >= 0) {
    ::fsync(folder);
    ::close(folder);
  }
  return status;
}

absl::Status WithLock(const std::string& path, const std::function<absl::Status()>& work) {
  const std::string name = path + ".lock";
  MakeParents(name);
  const int fd = ::open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) {
    return FileError(name);
  }
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(90);
  absl::Status status;
  while (status.ok() && ::flock(fd, LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) {
      status = FileError(name);
    } else if (std::chrono::steady_clock::now() > deadline) {
      status = Unavailable(name + ": another process holds this lock");
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  status = status.ok() ? work() : status;
  ::close(fd);
  return status;
}

}  // namespace aurora::client
