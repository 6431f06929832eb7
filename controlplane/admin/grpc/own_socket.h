// OwnSocket: a unix socket that accepts only its owner and root, and tells which user is calling. Source: unix(7),
// SO_PEERCRED.
// Thread: it accepts on a thread of its own; Open and destruction on one thread.
// Errors of Open: InvalidArgument names the setting, if other users may write to the directory or a file is in the way.
// Always: the socket has mode 0600 from its first instant, and a directory made here has 0700. A connection of another
// user is closed before a byte is read from it.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>

#include <sys/types.h>

#include "shared/base/status.h"

namespace aurora::admin {

class OwnSocket {
 public:
  // Takes ownership of `fd` (non-blocking). Called on the accepting thread.
  using Accepted = std::function<void(int fd, uid_t uid)>;

  static absl::StatusOr<std::unique_ptr<OwnSocket>> Open(const std::string& path, uid_t owner,
                                                         Accepted accepted);
  // Stops accepting and removes the socket's file.
  ~OwnSocket();
  OwnSocket(const OwnSocket&) = delete;
  OwnSocket& operator=(const OwnSocket&) = delete;

 private:
  OwnSocket(std::string path, uid_t owner, Accepted accepted);
  absl::Status Listen();
  void Run();
  void AcceptOne();

  const std::string path_;
  const uid_t owner_;
  const Accepted accepted_;
  int listener_ = -1;
  int stop_ = -1;  // an eventfd
  bool bound_ = false;
  std::thread thread_;
};

}  // namespace aurora::admin
