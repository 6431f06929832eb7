// A trial request goes through two servers on one loop: the admin's and one that plays the data plane.
#include "controlplane/admin/playground/playground.h"

#include <string>
#include <vector>

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "shared/uv/address.h"
#include "tests/shared/uv/run.h"
#include "tests/support/test.h"

namespace aurora::playground {
namespace {

using uv::RunUntil;

class Browser {
 public:
  Browser(uint16_t port, std::string_view key, std::string_view body) : fd_(socket(AF_INET, SOCK_STREAM, 0)) {
    const sockaddr_storage to = *uv::ParseIp("127.0.0.1", port);
    REQUIRE(connect(fd_, reinterpret_cast<const sockaddr*>(&to), uv::AddressSize(to)) == 0);
    REQUIRE(fcntl(fd_, F_SETFL, O_NONBLOCK) == 0);
    const std::string text = "POST / HTTP/1.1\r\nHost: h\r\n" + std::string(kKeyHeader) + ": " + std::string(key) +
                             "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + std::string(body);
    REQUIRE(send(fd_, text.data(), text.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(text.size()));
  }
  ~Browser() { Leave(); }
  Browser(const Browser&) = delete;
  Browser& operator=(const Browser&) = delete;

  void Leave() {
    if (fd_ >= 0) {
      close(std::exchange(fd_, -1));
    }
  }
  bool Has(std::string_view text) {
    char buffer[65536];
    for (ssize_t n = 0; (n = recv(fd_, buffer, sizeof buffer, 0)) > 0;) {
      received_.append(buffer, static_cast<size_t>(n));
    }
    return received_.find(text) != std::string::npos;
  }

 private:
  int fd_;
  std::string received_;
};

struct World {
  uv::Loop loop;
  std::vector<std::pair<httpd::Request, httpd::Responder>> asked;  // of the data plane
  std::unique_ptr<httpd::Server> data_plane =
      *httpd::Server::Open(loop, {}, [this](const httpd::Request& request, const httpd::Responder& responder) {
        asked.emplace_back(request, responder);
      });
  Playground playground{loop, {.listen = {"0.0.0.0", data_plane->port()}}};
  std::unique_ptr<httpd::Server> admin = *httpd::Server::Open(
      loop, {},
      [this](const httpd::Request& request, const httpd::Responder& responder) { playground.Run(request, responder); });
};

}  // namespace

TEST_CASE("a trial asks with the typed key, and its answer arrives piece by piece") {
  World world;
  Browser browser(world.admin->port(), "sk_aur_x", R"({"model":"m"})");
  REQUIRE(RunUntil(world.loop, [&] { return world.asked.size() == 1; }));
  const auto& [request, responder] = world.asked.front();
  CHECK(request.path == "/v1/chat/completions");
  CHECK(request.Header("authorization") == "Bearer sk_aur_x");
  CHECK(request.Header(kKeyHeader).empty());
  CHECK(request.body == R"({"model":"m"})");
  REQUIRE(responder.Begin({.status = 200,
                           .content_type = "text/event-stream",
                           .headers = {{"X-Request-ID", "r-1"}, {"X-Else", "no"}},
                           .body = ""}));
  REQUIRE(responder.Write("data: 1\n\n"));
  REQUIRE(RunUntil(world.loop, [&] { return browser.Has("data: 1"); }));
  CHECK(browser.Has("X-Request-ID: r-1"));
  CHECK_FALSE(browser.Has("X-Else"));
  REQUIRE(responder.Write("data: 2\n\n"));
  responder.End();
  CHECK(RunUntil(world.loop, [&] { return browser.Has("data: 2"); }));
  CHECK(RunUntil(world.loop, [&] { return world.playground.running() == 0; }));
}

TEST_CASE("an error of the data plane is passed on, and one that cannot be reached is told") {
  World world;
  Browser browser(world.admin->port(), "sk_aur_x", "{}");
  REQUIRE(RunUntil(world.loop, [&] { return world.asked.size() == 1; }));
  world.asked.front().second.Send(401, "no such key");
  CHECK(RunUntil(world.loop, [&] { return browser.Has("HTTP/1.1 401") && browser.Has("no such key"); }));
  world.data_plane.reset();
  Browser late(world.admin->port(), "sk_aur_x", "{}");
  CHECK(RunUntil(world.loop, [&] { return late.Has("data_plane_unreachable"); }));
  CHECK(world.playground.running() == 0);
}

TEST_CASE("a browser that leaves ends the trial, and a key that no header may hold is refused") {
  World world;
  Browser browser(world.admin->port(), "sk_aur_x", "{}");
  REQUIRE(RunUntil(world.loop, [&] { return world.asked.size() == 1; }));
  REQUIRE(world.asked.front().second.Begin({}));
  browser.Leave();
  CHECK(RunUntil(world.loop, [&] {
    (void)world.asked.front().second.Write("more");
    return world.playground.running() == 0;
  }));
  Browser other(world.admin->port(), "a b", "{}");
  CHECK(RunUntil(world.loop, [&] { return other.Has("x-aurora-playground-key: must contain an API key"); }));
}

}  // namespace aurora::playground
