#include "shared/sqlite/sync.h"

#include <cerrno>
#include <string>
#include <system_error>

#include <fcntl.h>
#include <unistd.h>

#include "shared/base/status.h"

namespace aurora::sqlite {

// A checkpoint syncs what it moves out of the journal. SQLite holds no lock on this file that closing it would release.
absl::Status SyncJournal(const Database& db) {
  const std::string path = db.path() + "-wal";
  const int fd = ::open(path.c_str(), O_RDWR | O_CLOEXEC);
  const int error = fd >= 0 && ::fsync(fd) == 0 ? 0 : errno;
  if (fd >= 0) {
    ::close(fd);
  }
  return error == 0 ? absl::OkStatus() : Internal(path + ": " + std::generic_category().message(error));
}

}  // namespace aurora::sqlite
