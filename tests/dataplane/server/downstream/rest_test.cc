// A loop without work stops its ticks, and its next request finds everything current.
#include <atomic>

#include "tests/dataplane/server/downstream/harness.h"
#include "tests/support/test.h"

namespace aurora::server::testing {
namespace {

bool Rests(Gateway& gateway) {
  return Eventually([&] { return gateway.worker().resting(); });
}

int StatusOfChat(Socket& client) {
  REQUIRE(client.Send(ChatRequest()));
  return client.ReadResponse().status;
}

}  // namespace

TEST_CASE("a loop that rests does not count as stuck", "[server]") {
  Provider provider(Provider::Always(std::string(kAnswer)));
  Gateway gateway(provider.port());
  REQUIRE(Rests(gateway));
  CHECK(Eventually(
      [&] { return gateway.ops().Answer("/livez", uv::Loop::Now() + Duration::Seconds(60)).status == 200; }));
}

TEST_CASE("a rest ends before the next request starts, and that request has the current term", "[server]") {
  std::atomic<uint64_t> term{1};
  std::atomic<bool> rests{false};
  std::atomic<int> requests_at_rest{0};
  Provider provider([&](Socket& socket, int) {
    while (socket.ReadRequest().status != 0) {
      requests_at_rest += rests ? 1 : 0;
      socket.Send(Response(kAnswer));
    }
  });
  GatewayOptions options;
  options.adjust = [&](Worker::Options& worker) {
    worker.term = [&] { return term.load(); };
    worker.on_rest = [&](bool resting) { rests = resting; };
  };
  Gateway gateway(provider.port(), options);
  Socket client = Socket::Connect(gateway.port());
  REQUIRE(StatusOfChat(client) == 200);
  REQUIRE(Eventually([&] { return rests.load(); }));

  term = 2;
  CHECK(StatusOfChat(client) == 200);
  REQUIRE(Eventually([&] { return gateway.Records().size() == 2; }));
  CHECK(gateway.Records().back().term == 2);
  CHECK(requests_at_rest == 0);
}

TEST_CASE("a loop goes on ticking while a request waits for its provider", "[server]") {
  std::atomic<int> ticks{0};
  std::atomic<bool> has_ticked{false};
  Provider provider([&](Socket& socket, int) {
    socket.ReadRequest();
    const int before = ticks;
    has_ticked = Eventually([&] { return ticks >= before + 3; });
    socket.Send(Response(kAnswer));
  });
  GatewayOptions options;
  options.adjust = [&](Worker::Options& worker) { worker.on_tick = [&](size_t) { ++ticks; }; };
  Gateway gateway(provider.port(), options);
  Socket client = Socket::Connect(gateway.port());
  CHECK(StatusOfChat(client) == 200);
  CHECK(has_ticked);
}

TEST_CASE("a loop that rests closes an idle connection to a provider, and ticks when it is told to", "[server]") {
  std::atomic<int> ticks{0};
  std::atomic<bool> is_closed{false};
  Provider provider([&](Socket& socket, int) {
    socket.ReadRequest();
    socket.Send(Response(kAnswer));
    is_closed = socket.AtEnd();
  });
  GatewayOptions options;
  options.server.upstream_idle_timeout = Duration::Seconds(1);
  options.adjust = [&](Worker::Options& worker) { worker.on_tick = [&](size_t) { ++ticks; }; };
  Gateway gateway(provider.port(), options);
  Socket client = Socket::Connect(gateway.port());
  REQUIRE(StatusOfChat(client) == 200);
  CHECK(Eventually([&] { return is_closed.load(); }));

  REQUIRE(Rests(gateway));
  const int before = ticks;
  gateway.worker().TickIfResting();
  CHECK(Eventually([&] { return ticks > before; }));
}

}  // namespace aurora::server::testing
