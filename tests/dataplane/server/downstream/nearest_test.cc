// A cluster in which every node serves: a node that has not caught up sends requests to the nearest one that has.
#include <string>

#include "shared/rolepage/control_writer.h"
#include "tests/dataplane/server/downstream/failover_node.h"
#include "tests/support/test.h"

namespace aurora::server::testing {
namespace {

GatewayOptions Everyone() {
  GatewayOptions options;
  options.adjust = [](Worker::Options& worker) { worker.every_node_serves = true; };
  return options;
}

void PassTo(Node& node, const std::string& id, uint16_t port) {
  node.control().writer().WriteTraffic({.forward_to = {{0, id, "127.0.0.1:" + std::to_string(port)}}});
  REQUIRE(Eventually([&] { return node.LeaderOnLoop() == id; }));
}

void Admit(Node& node, exchange::Admission admission) {
  node.gateway().ops().SetAdmission(admission, false);
  node.gateway().worker().TickIfResting();
  REQUIRE(Eventually([&] {
    return node.gateway().OnLoop([&] { return node.gateway().worker().state().context.admission; }) == admission;
  }));
}

int Ask(Node& node) {
  Socket client = Socket::Connect(node.port());
  REQUIRE(client.Send(ChatRequest()));
  return client.ReadResponse().status;
}

}  // namespace

TEST_CASE("requests go to the nearest node until this one has caught up, and only the one that serves meters them") {
  Provider provider(Provider::Always(std::string(kAnswer)));
  Node ready("a", provider.port(), {}, Everyone());
  Node fresh("b", provider.port(), {}, Everyone());
  Admit(fresh, exchange::Admission::kUnsynced);
  CHECK(Ask(fresh) == 503);  // no other node is known yet
  PassTo(fresh, "a", ready.gateway().peer_port());
  CHECK(Ask(fresh) == 200);
  REQUIRE(Eventually([&] { return ready.gateway().Records().size() == 1; }));
  CHECK(fresh.gateway().Records().size() == 1);  // of the 503
  CHECK(fresh.metrics().endings(forward::Ending::kRelayed) == 1);
  Admit(fresh, exchange::Admission::kOpen);
  CHECK(Ask(fresh) == 200);
  REQUIRE(Eventually([&] { return fresh.gateway().Records().size() == 2; }));
  CHECK(ready.gateway().Records().size() == 1);
}

TEST_CASE("two nodes that have not caught up do not send a request to and fro") {
  Provider provider(Provider::Always(std::string(kAnswer)));
  Node one("a", provider.port(), {.forwards = true, .hold = Duration::Millis(200)}, Everyone());
  Node two("b", provider.port(), {.forwards = true, .hold = Duration::Millis(200)}, Everyone());
  for (Node* node : {&one, &two}) {
    Admit(*node, exchange::Admission::kUnsynced);
  }
  PassTo(one, "b", two.gateway().peer_port());
  PassTo(two, "a", one.gateway().peer_port());
  CHECK(Ask(one) == 503);
  CHECK(provider.connections() == 0);
}

}  // namespace aurora::server::testing
