// Listener sockets: one address with one socket for each loop (SO_REUSEPORT), after a check that no other process uses
// the address. Source: socket(7); libuv 1.44 has no flag for port reuse. Thread: any; used at process start. Errors:
// Unavailable if the address is taken (the message says how to find the other process and what to do), InvalidArgument
// if it cannot be an address of this machine.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "shared/base/time.h"
#include "shared/config/hostport.h"

namespace aurora::server {

// Closes its descriptor unless it was released.
class Fd {
 public:
  Fd() = default;
  explicit Fd(int fd) : fd_(fd) {}
  Fd(Fd&& other) noexcept : fd_(other.Release()) {}
  Fd& operator=(Fd&& other) noexcept;
  ~Fd();
  int get() const { return fd_; }
  int Release();

 private:
  int fd_ = -1;
};

struct Listeners {
  std::vector<Fd> fds;  // bound, not yet listening
  uint16_t port = 0;    // the port; if 0 was given, the one that the kernel chose
};

// Binds `count` sockets to `address`. A taken address is tried again until `patience` is over, because the kernel needs
// a moment to free the ports of a killed process. `setting`: the configuration key for the message.
absl::StatusOr<Listeners> BindListeners(const config::HostPort& address, int count,
                                        Duration patience, std::string_view setting);

}  // namespace aurora::server
