#include "tools/client/loopback/loopback_port.h"

#include <algorithm>
#include <array>
#include <chrono>

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "shared/base/status.h"
#include "shared/openid/flow.h"

namespace aurora::client {
namespace {

constexpr int kBrowserMs = 300'000;  // for a person to sign in
constexpr int kRequestMs = 5'000;
constexpr size_t kCallbackBytesMax = 16 << 10;
constexpr std::string_view kCallback = "/callback";

std::string TargetOf(int client) {
  std::string head;
  std::array<char, 4096> buffer{};
  while (head.find("\r\n\r\n") == std::string::npos && head.size() < kCallbackBytesMax) {
    pollfd ready{client, POLLIN, 0};
    const ssize_t n = ::poll(&ready, 1, kRequestMs) > 0 ? ::recv(client, buffer.data(), buffer.size(), 0) : 0;
    if (n <= 0) {
      break;
    }
    head.append(buffer.data(), static_cast<size_t>(n));
  }
  constexpr std::string_view kGet = "GET ";
  return head.starts_with(kGet) ? head.substr(kGet.size(), head.find(' ', kGet.size()) - kGet.size()) : "";
}

void Respond(int client, const std::string& text) {
  const std::string response = "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nConnection: close\r\nContent-Length: " +
                               std::to_string(text.size()) + "\r\n\r\n" + text;
  (void)!::send(client, response.data(), response.size(), MSG_NOSIGNAL);
  ::close(client);
}

}  // namespace

LoopbackPort::LoopbackPort() : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof(at);
  if (fd_ >= 0 && ::bind(fd_, reinterpret_cast<const sockaddr*>(&at), size) == 0 && ::listen(fd_, 4) == 0 &&
      ::getsockname(fd_, reinterpret_cast<sockaddr*>(&at), &size) == 0) {
    port_ = ntohs(at.sin_port);
  }
}

LoopbackPort::~LoopbackPort() {
  ::close(fd_);
}

std::string LoopbackPort::redirect_uri() const {
  return "http://127.0.0.1:" + std::to_string(port_) + std::string(kCallback);
}

absl::StatusOr<std::string> LoopbackPort::Await(const std::string& state) const {
  const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds(kBrowserMs);
  while (std::chrono::steady_clock::now() < until) {
    const auto left = until - std::chrono::steady_clock::now();
    pollfd ready{fd_, POLLIN, 0};
    ::poll(&ready, 1, static_cast<int>(std::chrono::duration_cast<std::chrono::milliseconds>(left).count()));
    const int client = ready.revents == 0 ? -1 : ::accept4(fd_, nullptr, nullptr, SOCK_CLOEXEC);
    if (client < 0) {
      continue;
    }
    const std::string target = TargetOf(client);
    const size_t question = std::min(target.find('?'), target.size());
    std::string query = target.substr(std::min(question + 1, target.size()));
    const bool ours = target.substr(0, question) == kCallback && openid::Parameter(query, "state") == state;
    const std::string result = openid::Parameter(query, "code").empty() ? "The sign-in failed." : "You are signed in.";
    Respond(client, ours ? result + " Close this page and go back to the terminal.\n" : "Not found.\n");
    if (ours) {
      return query;
    }
  }
  return Unavailable("the sign-in was not completed within five minutes");
}

}  // namespace aurora::client
