// Which connections to a provider may carry another request.
#include <atomic>

#include "tests/dataplane/server/downstream/harness.h"
#include "tests/support/test.h"

namespace aurora::server::testing {
namespace {

// Answers every request of a connection with `body`.
void ServeAll(Socket& socket, const std::string& body) {
  while (socket.ReadRequest().status != 0 && socket.Send(Response(body))) {
  }
}

std::string Ask(Socket& client) {
  REQUIRE(client.Send(ChatRequest()));
  return client.ReadResponse().body;
}

}  // namespace

TEST_CASE("a connection with bytes behind its answer carries no other request", "[server]") {
  Provider provider([](Socket& socket, int connection) {
    if (connection == 1) {
      socket.ReadRequest();
      socket.Send(Response("first") + "HTTP/1.1 200 OK\r\n");
    }
    ServeAll(socket, connection == 1 ? "of the old connection" : "second");
  });
  Gateway gateway(provider.port());
  Socket client = Socket::Connect(gateway.port());
  CHECK(Ask(client) == "first");
  CHECK(Ask(client) == "second");
}

TEST_CASE("a connection to where a provider was before carries no other request", "[server]") {
  std::atomic<bool> asked{false};
  std::atomic<bool> answer{false};
  Provider before([&](Socket& socket, int) {
    socket.ReadRequest();
    asked = true;
    Eventually([&] { return answer.load(); });
    socket.Send(Response("before"));
    ServeAll(socket, "before");
  });
  Provider now([](Socket& socket, int) { ServeAll(socket, "now"); });
  Gateway gateway(before.port());
  Socket slow = Socket::Connect(gateway.port());
  REQUIRE(slow.Send(ChatRequest()));
  REQUIRE(Eventually([&] { return asked.load(); }));
  gateway.MoveProvider(2, now.port());
  Socket client = Socket::Connect(gateway.port());
  CHECK(Ask(client) == "now");
  answer = true;
  CHECK(slow.ReadResponse().body == "before");
  CHECK(Ask(client) == "now");
}

}  // namespace aurora::server::testing
