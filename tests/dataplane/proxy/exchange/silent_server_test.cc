// A request leaves a silent server of a pool, and what it has seen there counts against that server.
#include "tests/dataplane/proxy/exchange/paced.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

// The provider "a" is a pool of two servers. The home of the test's conversation has become silent.
class SilentHome {
 public:
  explicit SilentHome(model::Hosting hosting = model::Hosting::kOwn, uint32_t concurrency = 0) {
    model::Provider& provider = p.h.catalog->providers[2];
    provider.pool = true;
    provider.hosting = hosting;
    provider.address_concurrency = concurrency;
    p.h.context.pools = std::make_shared<pool::Pools>(pool::Pools{{2, servers}});
    Ask();
    home = p.h.exchange->server_address();
    p.Succeed();
    p.Pass(2000);
  }

  std::string Ask(const std::string& members = "") {
    return p.Ask("a/m", R"(,"messages":[{"role":"user","content":"Hello"}])" + members);
  }
  void GiveUp() {
    Ask();
    REQUIRE(p.h.exchange->server_address() == home);
    p.Stream(kOpening);
    p.Pass(600);
    p.h.exchange->ClientClosed(p.h.out);
    p.h.Drain();
  }

  Paced p;
  const pool::Pool servers = pool::Pool{"a", ""}.WithAddresses({"1", "2"});
  std::string home;
};

TEST_CASE("after two clients have given up, a conversation goes to another server") {
  SilentHome rig;
  rig.GiveUp();
  rig.GiveUp();
  rig.Ask();
  CHECK(rig.p.h.exchange->server_address() != rig.home);
}

TEST_CASE("errors that a request has caused do not count as silence") {
  SilentHome rig;
  for (int i = 0; i < 4; ++i) {
    rig.Ask();
    CHECK(rig.p.h.exchange->server_address() == rig.home);
    rig.p.Fail(400);
    rig.p.Pass(1000);
  }
}

TEST_CASE("a request at a silent server also goes to another one, and the first content wins") {
  SilentHome rig(model::Hosting::kOwn, /*concurrency=*/GENERATE(0U, 1U));
  Paced& p = rig.p;
  rig.GiveUp();
  rig.Ask();
  p.Stream(kOpening);
  CHECK(p.Pass(1000) == "dial a;");
  CHECK(p.h.exchange->server_address() != rig.home);
  p.Stream(kOpening);

  const bool first_wins = GENERATE(true, false);
  if (first_wins) {
    p.h.exchange->ParkedBody(kContent, p.h.out);
  } else {
    p.h.Respond(Chunk(kContent));
  }
  p.h.Drain();
  CHECK(p.parking == (Outbox::kPark | (first_wins ? Outbox::kResume : Outbox::kCloseParked)));
  CHECK(BodyOf(p.h.client) == kOpening + kContent + "<cut>");
  CHECK((p.h.exchange->record().server.view() == rig.home) == first_wins);
  CHECK(rig.servers.servers[0]->requests() + rig.servers.servers[1]->requests() == 1);
}

TEST_CASE("a request that could be billed or stored twice stays at its silent server") {
  const bool is_billed = GENERATE(true, false);
  SilentHome rig(is_billed ? model::Hosting::kVendor : model::Hosting::kOwn);
  rig.GiveUp();
  rig.Ask(is_billed ? "" : R"(,"store":true)");
  rig.p.Stream(kOpening);
  rig.p.Pass(40'000);
  CHECK(rig.p.parking == 0);
}

}  // namespace
}  // namespace aurora::exchange
