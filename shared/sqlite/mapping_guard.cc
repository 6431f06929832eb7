#include "shared/sqlite/mapping_guard.h"

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <mutex>
#include <string>

#include <sqlite3.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "shared/base/status.h"

namespace aurora::sqlite {
namespace {

// The signal handler reads these, so there is no lock.
struct Mapping {
  std::atomic<bool> taken{false};
  std::atomic<void*> begin{nullptr};  // written last; null: the other fields mean nothing
  std::atomic<size_t> bytes{0};
  std::atomic<int> fd{-1};
  std::atomic<off_t> offset{0};
  std::atomic<dev_t> device{0};
  std::atomic<ino_t> inode{0};
  std::atomic<int> faults{0};
};

struct MappingTable {
  std::array<Mapping, 256> mappings;
  std::atomic<int> faulted{0};
  struct sigaction former{};
};

MappingTable& Guarded() {
  static constinit MappingTable table;
  return table;
}

void* MapGuarded(void* at, size_t bytes, int protection, int flags, int fd, off_t offset) {
  void* const memory = ::mmap(at, bytes, protection, flags, fd, offset);
  struct stat file{};
  if (memory == MAP_FAILED || ::fstat(fd, &file) != 0) {
    return memory;
  }
  for (Mapping& mapping : Guarded().mappings) {
    if (!mapping.taken.exchange(true)) {
      mapping.bytes = bytes;
      mapping.fd = fd;
      mapping.offset = offset;
      mapping.device = file.st_dev;
      mapping.inode = file.st_ino;
      mapping.begin = memory;
      break;
    }
  }
  return memory;
}

int UnmapGuarded(void* memory, size_t bytes) {
  for (Mapping& mapping : Guarded().mappings) {
    if (mapping.begin == memory) {
      mapping.begin = nullptr;
      Guarded().faulted -= mapping.faults.exchange(0) > 0 ? 1 : 0;
      mapping.taken = false;
      break;
    }
  }
  return ::munmap(memory, bytes);
}

// A private mapping of the file keeps its content. If that faults too, the file is truncated or unreadable.
bool Detach(Mapping& mapping) {
  const bool first = mapping.faults.fetch_add(1) == 0;
  Guarded().faulted += first ? 1 : 0;
  const int flags = MAP_PRIVATE | MAP_FIXED | (first ? 0 : MAP_ANONYMOUS);
  return ::mmap(mapping.begin, mapping.bytes, PROT_READ | PROT_WRITE, flags, first ? mapping.fd.load() : -1,
                first ? mapping.offset.load() : 0) != MAP_FAILED;
}

void OnBusError(int signal, siginfo_t* info, void* /*context*/) {
  const int saved = errno;
  const auto address = reinterpret_cast<uintptr_t>(info->si_addr);
  for (Mapping& mapping : Guarded().mappings) {
    const auto begin = reinterpret_cast<uintptr_t>(mapping.begin.load());
    if (info->si_code > 0 && begin != 0 && address - begin < mapping.bytes && Detach(mapping)) {
      errno = saved;
      return;
    }
  }
  ::sigaction(signal, &Guarded().former, nullptr);
  (void)::raise(signal);
}

}  // namespace

void GuardMappings() {
  static std::once_flag once;
  std::call_once(once, [] {
    sqlite3_vfs* const vfs = sqlite3_vfs_find("unix");
    if (vfs == nullptr || vfs->xSetSystemCall == nullptr) {
      return;
    }
    vfs->xSetSystemCall(vfs, "munmap", reinterpret_cast<sqlite3_syscall_ptr>(&UnmapGuarded));
    vfs->xSetSystemCall(vfs, "mmap", reinterpret_cast<sqlite3_syscall_ptr>(&MapGuarded));
    struct sigaction action{};
    action.sa_sigaction = OnBusError;
    action.sa_flags = SA_SIGINFO;
    ::sigaction(SIGBUS, &action, &Guarded().former);
  });
}

absl::Status CheckMapping(sqlite3* db) {
  const char* const path = Guarded().faulted == 0 ? nullptr : sqlite3_db_filename(db, "main");
  struct stat file{};
  if (path == nullptr || ::stat((std::string(path) + "-shm").c_str(), &file) != 0) {
    return absl::OkStatus();
  }
  for (const Mapping& mapping : Guarded().mappings) {
    if (mapping.faults > 0 && mapping.device == file.st_dev && mapping.inode == file.st_ino) {
      return Internal(std::string(path) + " became read-only or unreadable while it was open");
    }
  }
  return absl::OkStatus();
}

}  // namespace aurora::sqlite
