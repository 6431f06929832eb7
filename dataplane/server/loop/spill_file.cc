#include "dataplane/server/loop/spill_file.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

namespace aurora::loop {

char* SpillFile::Take(size_t bytes) {
  const int fd = open(directory_.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (fd < 0) {
    return nullptr;
  }
  void* memory = MAP_FAILED;
  if (posix_fallocate(fd, 0, static_cast<off_t>(bytes)) == 0) {
    memory = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  }
  close(fd);
  return memory == MAP_FAILED ? nullptr : static_cast<char*>(memory);
}

void SpillFile::Give(char* memory, size_t bytes) {
  munmap(memory, bytes);
}

}  // namespace aurora::loop
