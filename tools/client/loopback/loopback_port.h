// LoopbackPort: the port to which an OAuth server sends the browser back (RFC 8252 7.3). Thread: one that may wait.
// Errors: Unavailable after five minutes.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace aurora::client {

class LoopbackPort {
 public:
  LoopbackPort();
  ~LoopbackPort();
  LoopbackPort(const LoopbackPort&) = delete;
  LoopbackPort& operator=(const LoopbackPort&) = delete;

  uint16_t port() const { return port_; }
  std::string redirect_uri() const;

  // Responds to requests until one has the query of this sign-in, and returns that query.
  absl::StatusOr<std::string> Await(const std::string& state) const;

 private:
  int fd_;
  uint16_t port_ = 0;
};

}  // namespace aurora::client
