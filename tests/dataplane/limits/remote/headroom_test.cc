// Leaves that have a hub, and start requests before its verdict.
#include "shared/base/rng.h"
#include "tests/dataplane/limits/remote/fleet.h"
#include "tests/support/test.h"

namespace aurora::remote {
namespace {

constexpr quota::LimitId kBudget = quota::Id(1, quota::Window::kDay);
constexpr quota::LimitId kRate = quota::Id(2, quota::Window::kMinute);
constexpr quota::LimitId kSlots = quota::Id(3, quota::Window::kRunning);

struct Busy : Fleet {
  Busy(size_t hub_count, size_t leaf_count, int64_t max, quota::Policy policy = quota::Policy::kFairShare)
      : Fleet(hub_count, leaf_count, {{kBudget, max}, {kRate, max}, {kSlots, max}}, {.policy = policy}) {}

  // Whether one request, which then costs `cost`, waited for the hub.
  bool Waits(Part part, int64_t cost) {
    Client& client = leaf(0).client;
    const Ticket ticket = client.Ask(now().at, {part});
    leaf(0).totals.Advance(now());
    const auto batch = client.Next(now().at);
    const bool waits = client.Pending(ticket);
    if (batch.has_value()) {
      client.Receive(now().at, batch->first, hub().server.Receive(now(), kFirstLeaf, batch->second));
    }
    while (client.Pending(ticket)) {
      Run(kStepMs);
    }
    REQUIRE(client.TakeVerdict(ticket).value().kind == Grant::Kind::kAdmitted);
    Run(running_ms);
    client.Update(ticket, {&cost, 1}, true);
    Run(kStepMs);
    return waits;
  }
  int Waited(int count, Part part) {
    int waited = 0;
    for (int i = 0; i < count; ++i) {
      waited += Waits(part, part.units) ? 1 : 0;
    }
    return waited;
  }

  int64_t running_ms = 0;
};

}  // namespace

TEST_CASE("no request waits far from the end of a budget, and each counts exactly what it cost") {
  Busy busy(1, 1, 10'000'000);
  busy.running_ms = GENERATE(0, 200, 5000);
  Rng rng(1);
  int64_t spent = 0;
  for (int i = 0; i < 100; ++i) {
    const auto cost = static_cast<int64_t>(rng.OneIn(4) ? 0 : rng.Below(200));
    REQUIRE(!busy.Waits({kBudget, 100}, cost));
    spent += cost;
  }
  busy.Run(1000);
  CHECK(busy.Counted(kBudget) == spent);
  CHECK(busy.leaf(0).client.idle());
}

TEST_CASE("under a minute limit a request waits only if the last verdict is older than a second or than the limit") {
  Busy busy(1, 1, 1'000'000);
  CHECK(busy.Waited(100, {kRate, 1}) == 1);
  busy.Run(kVerdictLasts.millis() + 200);
  CHECK(busy.Waited(10, {kRate, 1}) == 1);
  busy.Run(200);
  busy.leaf(0).client.OnLimitsChanged();
  CHECK(busy.Waited(10, {kRate, 1}) == 1);
}

TEST_CASE("every request waits near the end of a limit, for a concurrency or an instance, and under fail_closed") {
  CHECK(Busy(1, 1, kRoomForRequests - 1).Waited(20, {kBudget, 1}) == 20);
  CHECK(Busy(1, 1, 1'000'000, quota::Policy::kFailClosed).Waited(20, {kBudget, 1}) == 20);
  Busy busy(1, 1, 1'000'000);
  CHECK(busy.Waited(20, {kBudget, 1001}) == 20);
  CHECK(busy.Waited(20, {kSlots, 1}) == 20);
  CHECK(busy.Waited(20, {.limit = quota::Id(7, quota::Window::kDay), .units = 1, .max = 1'000'000}) == 20);
}

TEST_CASE("a burst starts at most the leaf's share before a verdict, and it counts if the hub never responds") {
  Busy busy(3, 3, 6000);
  busy.SetLink(0, Fleet::Link::kSilent);
  Client& client = busy.leaf(0).client;
  std::vector<Ticket> tickets;
  for (int i = 0; i < 3000; ++i) {
    tickets.push_back(client.Ask(busy.now().at, {{kBudget, 1}}));
  }
  busy.Run(Fleet::kStepMs);
  CHECK(client.TakeDecided().size() == 1000);
  busy.Run(2000);
  CHECK(std::ranges::count_if(tickets, [&](Ticket ticket) {
          return client.TakeVerdict(ticket).value().kind == Grant::Kind::kAdmitted;
        }) == 1000);
  busy.SetLink(0, Fleet::Link::kUp);
  busy.Run(2000);
  CHECK(busy.Counted(kBudget) == 1000);
}

TEST_CASE("busy leaves get the whole limit, and at most one more for each further hub") {
  constexpr int kMax = 4000;
  const quota::LimitId limit = GENERATE(kBudget, kRate);
  Busy busy(3, 8, kMax);
  int admitted = 0;
  for (int round = 0; round < 200; ++round) {
    std::vector<std::pair<Client*, Ticket>> asked;
    for (size_t i = 0; i < 40; ++i) {
      Client& client = busy.leaf(i % 8).client;
      asked.emplace_back(&client, client.Ask(busy.now().at, {{limit, 1}}));
    }
    busy.Run(Fleet::kStepMs);
    for (const auto& [client, ticket] : asked) {
      if (client->TakeVerdict(ticket).value().kind == Grant::Kind::kAdmitted) {
        ++admitted;
        client->Update(ticket, std::vector<int64_t>{1}, true);
      }
    }
  }
  CHECK((admitted >= kMax && admitted <= kMax + 2));
}

TEST_CASE("a request that has started counts although the hub rejects it, and the next one waits") {
  Busy busy(1, 2, 10'000);
  const Ticket all = busy.leaf(1).client.Ask(busy.now().at, {{kBudget, 10'000}});
  busy.Run(Fleet::kStepMs);
  REQUIRE(busy.leaf(1).client.TakeVerdict(all).value().kind == Grant::Kind::kAdmitted);
  REQUIRE(!busy.Waits({kBudget, 5}, 3));
  busy.Run(200);
  const Ticket next = busy.leaf(0).client.Ask(busy.now().at, {{kBudget, 5}});
  busy.Run(200);
  CHECK(busy.leaf(0).client.TakeVerdict(next).value().kind == Grant::Kind::kExhausted);
  CHECK(busy.Counted(kBudget) == 10'003);
}

}  // namespace aurora::remote
