#include "controlplane/admin/usage/data_plane.h"

#include <memory>

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "shared/base/status.h"

namespace aurora::traffic {
namespace {

class Socket {
 public:
  explicit Socket(int fd) : fd_(fd) {}
  ~Socket() {
    if (fd_ >= 0) {
      close(fd_);
    }
  }
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;
  int fd() const { return fd_; }

 private:
  const int fd_;
};

bool SendAll(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent <= 0) {
      return false;
    }
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return true;
}

// The data plane answers these questions only from loopback. If it listens on another address of this machine, the
// kernel would choose that one as the source. If this fails, the data plane's response says so.
void BindToLoopback(int fd, int family) {
  sockaddr_in v4{};
  v4.sin_family = AF_INET;
  v4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  sockaddr_in6 v6{};
  v6.sin6_family = AF_INET6;
  v6.sin6_addr = in6addr_loopback;
  (void)(family == AF_INET ? bind(fd, reinterpret_cast<const sockaddr*>(&v4), sizeof v4)
                           : bind(fd, reinterpret_cast<const sockaddr*>(&v6), sizeof v6));
}

absl::Status Exchange(const config::HostPort& listen, const std::string& request, std::string* answer) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (getaddrinfo(config::HostToReach(listen).c_str(), std::to_string(listen.port).c_str(), &hints, &found) != 0) {
    return Unavailable("metrics.dataplane_listen is not an address");
  }
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> address(found, freeaddrinfo);
  const Socket socket(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (socket.fd() >= 0 && !config::IsLoopbackHost(config::HostToReach(listen))) {
    BindToLoopback(socket.fd(), found->ai_family);
  }
  timeval limit{};
  limit.tv_sec = kAskTimeout.micros() / 1'000'000;
  if (socket.fd() < 0 || setsockopt(socket.fd(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) != 0 ||
      setsockopt(socket.fd(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) != 0 ||
      connect(socket.fd(), found->ai_addr, found->ai_addrlen) != 0 || !SendAll(socket.fd(), request)) {
    return Unavailable("the data plane of this node cannot be reached on " + listen.ToString());
  }
  char buffer[16 * 1024];
  while (answer->size() <= kAnswerBytesMax) {
    const ssize_t size = recv(socket.fd(), buffer, sizeof buffer, 0);
    if (size < 0) {
      return Unavailable("the data plane of this node does not respond");
    }
    if (size == 0) {
      return absl::OkStatus();
    }
    answer->append(buffer, static_cast<size_t>(size));
  }
  return ResourceExhausted("the data plane's response is too large");
}

}  // namespace

absl::StatusOr<std::string> AskDataPlane(const config::HostPort& listen, std::string_view path, std::string_view method,
                                         std::string_view lines, std::string_view body) {
  std::string answer;
  // HTTP/1.0: the body ends when the connection is closed.
  std::string request = std::string(method) + " " + std::string(path) + " HTTP/1.0\r\nHost: localhost\r\n";
  request.append(lines).append("Content-Length: " + std::to_string(body.size()) + "\r\n\r\n").append(body);
  AURORA_RETURN_IF_ERROR(Exchange(listen, request, &answer));
  const size_t head = answer.find("\r\n\r\n");
  if (head == std::string::npos || answer.size() < 12 || answer.compare(9, 3, "200") != 0) {
    return Internal("the data plane returned " + answer.substr(0, answer.find('\r')));
  }
  return answer.substr(head + 4);
}

}  // namespace aurora::traffic
