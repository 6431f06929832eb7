// A provider that answers before it has read the request, and one that is silent for long.
#include <string>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "tests/dataplane/server/downstream/harness.h"
#include "tests/support/test.h"

namespace aurora::server::testing {
namespace {

std::string LargeRequest(size_t bytes) {
  const std::string body = R"({"model":"m","x":")" + std::string(bytes, 'x') + "\"}";
  return "POST /v1/chat/completions HTTP/1.1\r\nHost: gw\r\nAuthorization: Bearer " + std::string(kKey) +
         "\r\nContent-Type: application/json\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

TEST_CASE("a refusal that a provider sends before it closes reaches the client, however much was still to be sent") {
  Provider provider([](Socket& socket, int) {
    (void)socket.ReadSome(512);  // the head; the rest stays unread, so the close is a reset
    socket.Send(
        "HTTP/1.1 413 Content Too Large\r\nContent-Type: application/json\r\nContent-Length: 17\r\n"
        "Connection: close\r\n\r\n{\"error\":\"large\"}");
  });
  Gateway gateway(provider.port());
  for (const size_t bytes : {size_t{20'000}, size_t{3'000'000}, size_t{20'000'000}}) {
    for (int i = 0; i < 5; ++i) {
      Socket client = Socket::Connect(gateway.port());
      REQUIRE(client.Send(LargeRequest(bytes)));
      const Socket::Message answer = client.ReadResponse();
      INFO(bytes << " bytes, try " << i);
      CHECK(answer.status == 413);
      CHECK(answer.body == "{\"error\":\"large\"}");
    }
  }
  gateway.Stop();
}

TEST_CASE("a silent connection to a provider is kept alive on its way") {
  Provider provider(Provider::Always(std::string(kAnswer)));
  Gateway gateway(provider.port());
  Socket client = Socket::Connect(gateway.port());
  REQUIRE(client.Send(ChatRequest()));
  CHECK(client.ReadResponse().status == 200);
  // The one other socket of this process that is connected to the provider is the gateway's.
  int kept = 0;
  for (int fd = 3; fd < 256; ++fd) {
    sockaddr_in peer{};
    socklen_t size = sizeof peer;
    if (getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &size) == 0 && ntohs(peer.sin_port) == provider.port()) {
      int on = 0;
      int idle_s = 0;
      size = sizeof on;
      getsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, &size);
      getsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, &size);
      kept += on != 0 && idle_s <= 60 ? 1 : 0;
    }
  }
  CHECK(kept == 1);
  gateway.Stop();
}

}  // namespace
}  // namespace aurora::server::testing
