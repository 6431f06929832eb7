// Leaves that have their limits counted by hubs: the real client, server and keepers, without sockets.
#include <algorithm>
#include <deque>
#include <functional>
#include <memory>

#include "dataplane/limits/remote/client.h"
#include "dataplane/limits/remote/server.h"
#include "shared/base/rng.h"
#include "tests/dataplane/limits/ledger/cluster.h"
#include "tests/support/test.h"

namespace aurora::remote {
namespace {

using Kind = Grant::Kind;
using quota::Window;

constexpr quota::LimitId kDay = quota::Id(1, Window::kDay);
constexpr quota::LimitId kRunning = quota::Id(2, Window::kRunning);
constexpr quota::NodeId kFirstHub = 100;

struct Rig {
  Rig(size_t hub_count, size_t leaf_count, int64_t day_max, bool fail_open = false)
      : hubs(hub_count, {{kDay, day_max}, {kRunning, 2}}) {
    for (size_t i = 0; i < hub_count; ++i) {
      servers.push_back(std::make_unique<Server>(*hubs[i].keeper, *hubs[i].words, 0, i + 1, false));
    }
    for (size_t i = 0; i < leaf_count; ++i) {
      leaves.emplace_back(fail_open, i << 32).SetHubs({kFirstHub + i % hub_count, kFirstHub + (i + 1) % hub_count});
    }
  }

  void Run(int64_t ms) {
    for (; ms > 0; ms -= 10) {
      for (size_t i = 0; i < leaves.size(); ++i) {
        const bool due = leaves[i].NextDeadline() <= hubs.now().at;
        const auto next = leaves[i].Next(hubs.now().at);
        REQUIRE((due || !next.has_value()));
        if (next.has_value() && !loses_claims(next->first)) {
          const Batch response = servers[next->first - kFirstHub]->Receive(hubs.now(), i, next->second);
          if (!loses_grants(next->first)) {
            leaves[i].Receive(hubs.now().at, next->first, response);
          }
        }
      }
      for (const auto& server : servers) {
        server->Expire(hubs.now().at);
      }
      hubs.Run(10);
    }
  }
  // Asks again while only confirmations are missing, as an exchange does.
  std::pair<Ticket, Kind> Ask(size_t leaf, quota::LimitId limit, int64_t units = 1) {
    while (true) {
      const Ticket ticket = leaves[leaf].Ask(hubs.now().at, {{limit, units}});
      while (!std::ranges::count(leaves[leaf].TakeDecided(), ticket)) {  // which wakes the request
        REQUIRE(leaves[leaf].Pending(ticket));
        Run(10);
      }
      const std::optional<Grant> grant = leaves[leaf].TakeVerdict(ticket);
      REQUIRE(grant.has_value());
      if (grant->kind != Kind::kUnconfirmed) {
        return {ticket, grant->kind};
      }
    }
  }
  void End(size_t leaf, Ticket ticket, int64_t units) { leaves[leaf].Update(ticket, {&units, 1}, true); }
  int64_t LeftAtRest(size_t limit = 0) {
    Run(3000);
    return hubs[0].Left(limit);
  }

  quota::Cluster hubs;
  std::vector<std::unique_ptr<Server>> servers;
  std::deque<Client> leaves;
  std::function<bool(quota::NodeId)> loses_claims = [](quota::NodeId) { return false; };
  std::function<bool(quota::NodeId)> loses_grants = loses_claims;
};

}  // namespace

TEST_CASE("a hub holds a request until it ends or its leaf is silent, and tells it from later ones") {
  Rig rig(1, 1, 60);
  const Server& hub = *rig.servers[0];
  const Ticket first = rig.Ask(0, kDay, 10).first;
  const Instant between = rig.hubs.now().at;
  REQUIRE(rig.Ask(0, kDay, 10).second == Kind::kAdmitted);
  rig.Run(2 * kLeafSilence.millis());
  CHECK(hub.HoldsRequests(between));
  rig.End(0, first, 1);
  rig.Run(100);
  CHECK(!hub.HoldsRequests(between));
  CHECK(hub.HoldsRequests(Instant::Never()));
  rig.loses_claims = [](quota::NodeId) { return true; };
  rig.Run(kLeafSilence.millis() + 100);
  CHECK(!hub.HoldsRequests(Instant::Never()));
}

TEST_CASE("a hub does not wait for a session, which has no estimate") {
  Rig rig(1, 1, 60);
  REQUIRE(rig.Ask(0, kDay).second == Kind::kAdmitted);
  REQUIRE(rig.Ask(0, kRunning).second == Kind::kAdmitted);
  CHECK(!rig.servers[0]->HoldsRequests(Instant::Never()));
}

TEST_CASE("256 and 1024 leaves that ask at once get the limit, and at most one more for each further hub") {
  for (const auto& [hubs, leaves] : {std::pair<size_t, size_t>(3, 256), {16, 1024}}) {
    Rig rig(hubs, leaves, 60);
    std::vector<Ticket> tickets;
    for (Client& leaf : rig.leaves) {
      tickets.push_back(leaf.Ask(rig.hubs.now().at, {{kDay, 1}}));
    }
    rig.Run(10);
    int admitted = 0;
    for (size_t i = 0; i < tickets.size(); ++i) {
      const Kind kind = rig.leaves[i].TakeVerdict(tickets[i]).value().kind;
      admitted += (kind == Kind::kUnconfirmed ? rig.Ask(i, kDay).second : kind) == Kind::kAdmitted ? 1 : 0;
    }
    CHECK((admitted >= 60 && admitted < 60 + static_cast<int>(hubs)));
  }
}

TEST_CASE("hubs count the instance of a default for all leaves, and keep nothing of a request that has ended") {
  Rig rig(2, 2, 1000);
  const auto ask = [&rig](size_t leaf, quota::LimitId limit, int64_t units) {
    const Ticket ticket = rig.leaves[leaf].Ask(rig.hubs.now().at, {{.limit = limit, .units = units, .max = 100}});
    rig.Run(500);
    return std::pair(ticket, rig.leaves[leaf].TakeVerdict(ticket).value().kind);
  };
  const quota::LimitId person = quota::Id(7, Window::kMinute);
  rig.End(0, ask(0, person, 10).first, 80);
  rig.Run(1000);
  CHECK(ask(1, person, 21).second == Kind::kExhausted);
  const auto [other, verdict] = ask(1, quota::Id(8, Window::kMinute), 21);
  CHECK(verdict == Kind::kAdmitted);
  rig.End(1, other, 21);
  rig.Run(66'000);
  CHECK(rig.hubs[0].keeper->counts().limits == 2);
  CHECK(rig.hubs[1].keeper->counts().limits == 2);
}

TEST_CASE("the actual cost replaces the estimate, and a request that is cancelled while it waits costs nothing") {
  Rig rig(2, 1, 1000);
  rig.End(0, rig.Ask(0, kDay, 100).first, 30);
  CHECK(rig.LeftAtRest() == 970);
  rig.End(0, rig.Ask(0, kDay, 100).first, 170);
  CHECK(rig.LeftAtRest() == 800);
  const Ticket ticket = rig.leaves[0].Ask(rig.hubs.now().at, {{kDay, 100}});
  const auto [hub, claims] = rig.leaves[0].Next(rig.hubs.now().at).value();
  rig.End(0, ticket, 0);
  rig.leaves[0].Receive(rig.hubs.now().at, hub, rig.servers[0]->Receive(rig.hubs.now(), 0, claims));
  CHECK(rig.LeftAtRest() == 800);
  CHECK(rig.leaves[0].idle());
}

TEST_CASE("a limit that is deleted while a request runs has its cost when it is created again") {
  for (const int64_t cost : {30, 170}) {
    Rig rig(1, 1, 1000);
    quota::Keeper& keeper = *rig.hubs[0].keeper;
    const Ticket ticket = rig.Ask(0, kDay, 100).first;
    const auto deleted = keeper.SetLimits(rig.hubs.now(), {}, {&kDay, 1});
    REQUIRE(deleted.ok());
    keeper.Reclaim(deleted->generation);
    rig.End(0, ticket, cost);
    rig.Run(1000);
    const quota::Limit again{kDay, 1000};
    REQUIRE(keeper.SetLimits(rig.hubs.now(), {&again, 1}).ok());
    CHECK(rig.LeftAtRest() == 1000 - cost);
  }
}

TEST_CASE("a running request counts for as long as its leaf lives, also on the leaf's next hub") {
  Rig rig(2, 2, 1000);
  const Ticket first = rig.Ask(0, kRunning).first;
  CHECK(rig.Ask(0, kRunning).second == Kind::kAdmitted);
  rig.Run(3 * kLeafSilence.millis());
  CHECK(rig.Ask(1, kRunning).second == Kind::kExhausted);
  rig.leaves[0].SetHubs({kFirstHub + 1});
  rig.Run(2 * kLeafSilence.millis());
  CHECK(rig.LeftAtRest(1) == 0);
  rig.End(0, first, 1);
  CHECK(rig.LeftAtRest(1) == 1);
  rig.leaves[0].SetHubs({});  // to its hub it is dead
  rig.Run(kLeafSilence.millis());
  CHECK(rig.LeftAtRest(1) == 2);
}

TEST_CASE("a hub that has forgotten a leaf is told its running requests again") {
  Rig rig(1, 1, 1000);
  CHECK(rig.Ask(0, kRunning).second == Kind::kAdmitted);
  rig.servers[0]->Expire(rig.hubs.now().at + kLeafSilence);
  CHECK(rig.LeftAtRest(1) == 1);
}

TEST_CASE("a request is judged by the other hub if the first one is silent, and rejected if both are") {
  Rig rig(2, 1, 1000);
  rig.loses_claims = [](quota::NodeId hub) { return hub == kFirstHub; };
  const auto [ticket, kind] = rig.Ask(0, kDay);
  CHECK(kind == Kind::kAdmitted);
  rig.loses_claims = [](quota::NodeId) { return true; };
  rig.End(0, ticket, 50);
  CHECK(rig.Ask(0, kDay).second == Kind::kNoHub);
  rig.loses_claims = [](quota::NodeId) { return false; };
  CHECK(rig.LeftAtRest() == 950);
  CHECK(rig.leaves[0].idle());
}

TEST_CASE("a limit that the hub does not have admits nothing until it has") {
  Rig rig(1, 1, 1000);
  const quota::Limit later{quota::Id(3, Window::kDay), 5};
  CHECK(rig.Ask(0, later.id).second == Kind::kNoHub);
  const Ticket ticket = rig.leaves[0].Ask(rig.hubs.now().at, {{later.id, 1}});
  rig.Run(100);
  REQUIRE(rig.hubs[0].keeper->SetLimits(rig.hubs.now(), {&later, 1}).ok());
  rig.Run(100);
  CHECK(rig.leaves[0].TakeVerdict(ticket).value().kind == Kind::kAdmitted);
}

TEST_CASE("under fail_open a leaf without a hub admits, and its costs count later") {
  Rig rig(1, 1, 1000, true);
  rig.leaves[0].SetHubs({});
  const auto [ticket, kind] = rig.Ask(0, kDay, 10);
  CHECK(kind == Kind::kAdmitted);
  rig.End(0, ticket, 40);
  rig.leaves[0].SetHubs({kFirstHub});
  CHECK(rig.LeftAtRest() == 960);
}

TEST_CASE("a hub that has become a leaf counts for nobody until it has the other hubs' books again") {
  Rig rig(2, 1, 1000);
  rig.hubs[0].keeper->Resign(rig.hubs.now());
  CHECK(rig.servers[0]->Receive(rig.hubs.now(), 0, {.kind = Batch::Kind::kFirstClaims}).kind == Batch::Kind::kNotReady);
  quota::Outbox out;
  REQUIRE(rig.hubs[1].keeper->SetMembers(rig.hubs.now(), {}, out).ok());
  rig.End(0, rig.Ask(0, kDay, 100).first, 100);
  rig.Run(1000);
  for (const quota::NodeId i : {0U, 1U}) {
    const quota::NodeId other = kFirstHub + 1 - i;
    REQUIRE(rig.hubs[i].keeper->SetMembers(rig.hubs.now(), {&other, 1}, out).ok());
  }
  CHECK(!rig.hubs[0].keeper->ready());
  rig.hubs.Connect(0, 1);
  rig.hubs.Connect(1, 0);
  CHECK(rig.LeftAtRest() == 900);
  CHECK(rig.hubs[0].keeper->ready());
}

TEST_CASE("the end of a request travels with the next admission, unless it frees a concurrency slot") {
  Rig rig(1, 1, 1000);
  Client& leaf = rig.leaves[0];
  const Ticket ticket = rig.Ask(0, kDay, 10).first;
  const Instant now = rig.hubs.now().at;
  SECTION("with the next admission") {
    rig.End(0, ticket, 10);
    CHECK(!leaf.Next(now).has_value());
    CHECK(leaf.NextDeadline() == now + kEndWaits);
    leaf.Ask(now, {{kDay, 10}});
    CHECK(leaf.Next(now).value().second.claims.size() == 2);
  }
  SECTION("a cost waits less") {
    rig.End(0, ticket, 11);
    CHECK(!leaf.Next(now).has_value());
    CHECK(leaf.NextDeadline() == now + kCostWaits);
    CHECK(leaf.Next(now + kCostWaits).has_value());
  }
  SECTION("a slot does not wait") {
    rig.End(0, rig.Ask(0, kRunning).first, 1);
    CHECK(leaf.Next(rig.hubs.now().at).has_value());
  }
}

TEST_CASE("with lost claims and grants every cost counts at least once, and no running request is left over") {
  for (uint64_t seed = 0; seed < 20; ++seed) {
    constexpr int64_t kMax = 1'000'000;
    Rig rig(3, 4, kMax);
    Rng rng(seed);
    bool lossy = seed > 0;
    rig.loses_claims = rig.loses_grants = [&](quota::NodeId) { return lossy && rng.Below(10) == 0; };
    int64_t spent = 0;
    for (int i = 0; i < 100; ++i) {
      const size_t leaf = rng.Below(4);
      const bool running = rng.Below(3) == 0;
      const auto [ticket, kind] = rig.Ask(leaf, running ? kRunning : kDay, running ? 1 : 50);
      const auto cost = static_cast<int64_t>(running ? 1 : rng.Below(100));
      if (kind == Kind::kAdmitted) {
        rig.Run(static_cast<int64_t>(rng.Below(50)));
        rig.End(leaf, ticket, cost);
        spent += running ? 0 : cost;
      }
    }
    lossy = false;
    rig.Run(2 * kLeafSilence.millis());
    CHECK((seed == 0 ? kMax - rig.LeftAtRest() == spent : kMax - rig.LeftAtRest() >= spent));
    CHECK(rig.LeftAtRest(1) == 2);
    CHECK(std::all_of(rig.leaves.begin(), rig.leaves.end(), [](const Client& leaf) { return leaf.idle(); }));
  }
}

}  // namespace aurora::remote
