// A library for LD_PRELOAD that measures how much CPU a loop of the data plane uses between two looks at its sockets.
// It needs no support from the program, so it measures older releases too. The file $LOOP_HOLD_FILE has a Page.
#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <string_view>

#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

struct Page {
  std::atomic<int64_t> enabled;  // Reading the clock costs CPU, so that is measured in other rounds.
  std::atomic<int64_t> longest_ns;
};

// Returns null unless this thread is a loop.
Page* MapPage() {
  std::array<char, 16> name{};
  pthread_getname_np(pthread_self(), name.data(), name.size());
  const char* const path = secure_getenv("LOOP_HOLD_FILE");
  if (path == nullptr || !std::string_view(name.data()).starts_with("aurora-loop")) {
    return nullptr;
  }

  const int fd = open(path, O_RDWR | O_CLOEXEC);
  void* const page = mmap(nullptr, sizeof(Page), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  close(fd);
  return page == MAP_FAILED ? nullptr : static_cast<Page*>(page);
}

int64_t ThreadNanos() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return time.tv_sec * 1'000'000'000 + time.tv_nsec;
}

}  // namespace

// NOLINTBEGIN(readability-identifier-naming): these replace functions of the C library
extern "C" [[gnu::visibility("default")]] int epoll_pwait(int fd, void* events, int count, int timeout, void* mask) {
  constexpr size_t kMaskBytes = 8;
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables): a replaced function of libc has no object
  thread_local Page* const page = MapPage();
  thread_local int64_t woke_ns = 0;
  if (woke_ns != 0 && page != nullptr) {
    page->longest_ns = std::max<int64_t>(page->longest_ns, ThreadNanos() - woke_ns);
  }

  const auto ready = static_cast<int>(syscall(SYS_epoll_pwait, fd, events, count, timeout, mask, kMaskBytes));
  woke_ns = page != nullptr && page->enabled != 0 ? ThreadNanos() : 0;
  return ready;
}

extern "C" [[gnu::visibility("default")]] int epoll_wait(int fd, void* events, int count, int timeout) {
  return epoll_pwait(fd, events, count, timeout, nullptr);
}
// NOLINTEND(readability-identifier-naming)
