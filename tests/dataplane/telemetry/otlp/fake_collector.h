// FakeCollector: takes requests over HTTP on a port of loopback, and answers as a test says. Thread: its own;
// the test reads what came with `requests`.
#pragma once

#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "shared/base/check.h"
#include "shared/http/decoder.h"

namespace aurora::testing {

class FakeCollector {
 public:
  struct Request {
    std::string target;
    std::string encoding;  // Content-Encoding
    std::string authorization;
    std::string body;
    size_t connection = 0;  // counted from 1
  };
  // Returns the whole answer; "": close the connection without one.
  using Answer = std::function<std::string(size_t number, const Request& request)>;

  explicit FakeCollector(Answer answer) : answer_(std::move(answer)), listener_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    AURORA_CHECK(::bind(listener_, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
    AURORA_CHECK(::listen(listener_, 16) == 0);
    socklen_t size = sizeof address;
    AURORA_CHECK(::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size) == 0);
    port_ = ntohs(address.sin_port);
    acceptor_ = std::thread([this] { Accept(); });
  }
  ~FakeCollector() {
    ::shutdown(listener_, SHUT_RDWR);
    acceptor_.join();
    for (const int client : clients_) {
      ::shutdown(client, SHUT_RDWR);
    }
    for (std::thread& server : servers_) {
      server.join();
    }
    for (const int client : clients_) {
      ::close(client);
    }
    ::close(listener_);
  }
  FakeCollector(const FakeCollector&) = delete;
  FakeCollector& operator=(const FakeCollector&) = delete;

  std::string url() const { return "http://127.0.0.1:" + std::to_string(port_); }
  std::vector<Request> requests() const {
    const std::lock_guard lock(mu_);
    return requests_;
  }
  static std::string Status(int status, std::string_view lines = "", std::string_view body = "") {
    return "HTTP/1.1 " + std::to_string(status) + " X\r\n" + std::string(lines) +
           "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + std::string(body);
  }

 private:
  void Accept() {
    for (int client = 0; (client = ::accept(listener_, nullptr, nullptr)) >= 0;) {
      clients_.push_back(client);
      servers_.emplace_back([this, client, connection = clients_.size()] {
        Serve(client, connection);
        ::shutdown(client, SHUT_RDWR);
      });
    }
  }

  void Serve(int client, size_t connection) {
    const http::Limits limits;
    const auto scratch = std::make_unique<http::HeadScratch>();
    http::Decoder decoder(http::Decoder::Kind::kRequest, limits, scratch.get());
    std::string bytes(1 << 20, '\0');
    std::string_view in;
    Request request;
    while (true) {
      switch (decoder.Next(in)) {
        case http::Decoder::Event::kHead:
          request = {std::string(decoder.head().target), std::string(decoder.head().Value("content-encoding")),
                     std::string(decoder.head().Value("authorization")), "", connection};
          break;
        case http::Decoder::Event::kBody:
          request.body += decoder.body();
          break;
        case http::Decoder::Event::kEnd: {
          size_t number = 0;
          {
            const std::lock_guard lock(mu_);
            requests_.push_back(request);
            number = requests_.size();
          }
          const std::string answer = answer_(number, request);
          if (answer.empty() || ::send(client, answer.data(), answer.size(), MSG_NOSIGNAL) < 0) {
            return;
          }
          decoder.Reset();
          break;
        }
        case http::Decoder::Event::kError:
          return;
        case http::Decoder::Event::kNeedMore: {
          const ssize_t n = ::recv(client, bytes.data(), bytes.size(), 0);
          if (n <= 0) {
            return;
          }
          in = {bytes.data(), static_cast<size_t>(n)};
          break;
        }
      }
    }
  }

  const Answer answer_;
  const int listener_;
  uint16_t port_ = 0;
  mutable std::mutex mu_;
  std::vector<Request> requests_;  // guarded by mu_
  std::vector<int> clients_;       // used by the acceptor, and by the destructor after it has ended
  std::vector<std::thread> servers_;
  std::thread acceptor_;
};

}  // namespace aurora::testing
