#include "tools/aurora/free_ports.h"

#include <cerrno>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace aurora::launcher {

FreePorts::~FreePorts() {
  for (const int fd : sockets_) {
    ::close(fd);
  }
}

uint16_t FreePorts::Choose(const std::string& ip, uint16_t preferred) {
  sockaddr_in v4{};
  sockaddr_in6 v6{};
  v4.sin_family = AF_INET;
  v6.sin6_family = AF_INET6;
  const bool is_v6 = ::inet_pton(AF_INET6, ip.c_str(), &v6.sin6_addr) == 1;
  if (!is_v6 && ::inet_pton(AF_INET, ip.c_str(), &v4.sin_addr) != 1) {
    return preferred;
  }
  auto* const address = is_v6 ? reinterpret_cast<sockaddr*>(&v6) : reinterpret_cast<sockaddr*>(&v4);
  socklen_t size = is_v6 ? sizeof v6 : sizeof v4;
  in_port_t& port = is_v6 ? v6.sin6_port : v4.sin_port;
  const int fd = ::socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) {
    return preferred;
  }
  sockets_.push_back(fd);
  const int on = 1;
  ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);  // connections of the previous run do not count
  port = htons(preferred);
  if (::bind(fd, address, size) == 0 || errno != EADDRINUSE) {
    return preferred;
  }
  port = 0;
  const bool found = ::bind(fd, address, size) == 0 && ::listen(fd, 1) == 0 && ::getsockname(fd, address, &size) == 0;
  return found ? ntohs(port) : preferred;
}

}  // namespace aurora::launcher
