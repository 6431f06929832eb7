#include "shared/rolepage/older_process.h"

#include <fcntl.h>
#include <unistd.h>

namespace aurora::rolepage {

bool OlderProcessRuns(const std::string& runtime_dir, int64_t lock_byte) {
  const int fd = ::open((runtime_dir + "/role.page").c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
  if (fd < 0) {
    return false;
  }
  const auto has_state = [fd](int64_t byte, int state) {
    struct flock lock{};
    lock.l_type = F_RDLCK;
    lock.l_whence = SEEK_SET;
    lock.l_start = byte;
    lock.l_len = 1;
    return ::fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type == state;
  };
  // Without the third check, a current process that ends after the first one would look like an older one.
  const bool ran_without_channel = has_state(lock_byte, F_WRLCK) && has_state(lock_byte + kChannelLockOffset, F_UNLCK);
  const bool older = ran_without_channel && has_state(lock_byte, F_WRLCK);
  ::close(fd);
  return older;
}

}  // namespace aurora::rolepage
