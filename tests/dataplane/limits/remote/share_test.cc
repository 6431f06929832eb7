// Leaves without a hub, and the totals that they exchange with hubs.
#include "tests/dataplane/limits/remote/fleet.h"
#include "tests/support/test.h"

namespace aurora::remote {
namespace {

using Link = Fleet::Link;
using Verdict = Grant::Kind;

constexpr quota::LimitId kDaily = quota::Id(1, quota::Window::kDay);
constexpr quota::LimitId kPerMinute = quota::Id(2, quota::Window::kMinute);
constexpr quota::LimitId kConcurrent = quota::Id(3, quota::Window::kRunning);
constexpr Duration kKeepLost = Duration::Seconds(120);

// Three hubs and three leaves, so a share is a sixth.
struct Six : Fleet {
  explicit Six(quota::Policy policy = quota::Policy::kFairShare, int64_t daily = 600)
      : Fleet(3, 3, {{kDaily, daily}, {kPerMinute, 60}, {kConcurrent, 12}},
              {.policy = policy, .keep_lost = kKeepLost}) {}

  Grant Ask(size_t i, const std::vector<Part>& parts) {
    while (true) {
      const Ticket ticket = leaf(i).client.Ask(now().at, parts);
      if (leaf(i).client.UsesShare() && leaf(i).link == Link::kClosed) {
        leaf(i).totals.Advance(now());
        (void)leaf(i).client.Next(now().at);
      }
      while (leaf(i).client.Pending(ticket)) {
        Run(kStepMs);
      }
      if (Grant grant = leaf(i).client.TakeVerdict(ticket).value(); grant.kind != Verdict::kUnconfirmed) {
        return grant;
      }
    }
  }
  void End(size_t i, const Grant& grant, int64_t units) { leaf(i).client.Update(grant.ticket, {&units, 1}, true); }
  bool Spend(size_t i, Part part) {
    last = Ask(i, {part});
    if (last.kind == Verdict::kAdmitted) {
      End(i, last, part.units);
    }
    return last.kind == Verdict::kAdmitted;
  }
  // The units that the leaf admits until it rejects a request.
  int64_t Drain(size_t i, Part part = {kDaily, 1}) {
    int64_t units = 0;
    for (; Spend(i, part); units += part.units) {
    }
    return units;
  }

  Grant last;
};

}  // namespace

TEST_CASE("a leaf without a hub admits its part of what was free, and then asks to retry within a minute") {
  Six six;
  REQUIRE(six.Spend(1, {kDaily, 240}));
  six.Run(2000);
  six.SetLink(0, Link::kClosed);
  CHECK(six.leaf(0).client.serves());
  CHECK(six.Drain(0) == 60);
  CHECK(six.last.kind == Verdict::kSetAside);
  CHECK(six.last.retry_after == Duration::Seconds(60));
}

TEST_CASE("a share is at least one request, unless the request does not fit what was free") {
  Six six;
  REQUIRE(six.Spend(1, {kDaily, 590}));
  six.Run(2000);
  six.SetLink(0, Link::kClosed);
  CHECK(!six.Spend(0, {kDaily, 11}));
  CHECK(six.last.kind == Verdict::kExhausted);
  CHECK(six.last.retry_after > Duration::Seconds(23 * 3600));
  CHECK(six.Drain(0, {kDaily, 4}) == 4);
}

TEST_CASE("a spent budget stays spent on a leaf without a hub") {
  Six six;
  REQUIRE(six.Spend(1, {kDaily, 600}));
  SECTION("by its totals, also after a restart and after keep_lost") {
    six.Run(2000);
    six.SetLink(0, Link::kClosed);
    six.StartLeaf(0, six.leaf(0).Save());
    six.leaf(0).share.SetCensus({.live_nodes = 1});
    six.Run(kKeepLost.millis() + 1000);
  }
  SECTION("by a rejection, before the totals show it") {
    REQUIRE(!six.Spend(0, {kDaily, 1}));
    six.SetLink(0, Link::kClosed);
    REQUIRE(six.leaf(0).keeper.SpentByOthers(six.now(), kDaily, 1).units == 0);
  }
  CHECK(six.Drain(0) == 0);
  CHECK(six.last.kind == Verdict::kExhausted);
}

TEST_CASE("a new period or a confirmed report gives a new share, and nothing else does") {
  Six six;
  six.SetLink(0, Link::kClosed);
  REQUIRE(six.Drain(0) == 100);
  int64_t again = 0;
  SECTION("a restart") {
    six.StartLeaf(0, six.leaf(0).Save());
  }
  SECTION("a hub whose responses are lost") {
    six.SetLink(0, Link::kLosesResponses);
    six.Run(5000);
  }
  SECTION("a reconnection that ends before the report is confirmed") {
    six.SetLink(0, Link::kUp);
    six.Run(Fleet::kStepMs);
    REQUIRE(!six.leaf(0).client.cut_off());
  }
  SECTION("a confirmed report") {
    six.SetLink(0, Link::kUp);
    six.Run(1000);
    again = 500 / 6;
  }
  SECTION("the next day") {
    six.Skip(Duration::Seconds(86'400));
    again = 100;
  }
  six.SetLink(0, Link::kClosed);
  six.Run(Fleet::kStepMs);
  CHECK(six.Drain(0) == again);
}

TEST_CASE("what a share has admitted counts once on every hub, however often it is reported") {
  Six six;
  six.SetLink(0, Link::kClosed);
  six.End(0, six.Ask(0, {{kDaily, 50}}), 20);
  six.End(0, six.Ask(0, {{kDaily, 10}}), 25);
  const Grant running = six.Ask(0, {{kDaily, 5}});
  const LeafDisk before = six.leaf(0).Save();
  six.SetLink(0, Link::kUp);
  six.Run(1000);
  six.End(0, running, 8);
  six.Run(1000);
  CHECK(six.Counted(kDaily, 2) == 53);
  CHECK(six.leaf(0).client.idle());
  CHECK(six.leaf(0).Save().share.rows.empty());
  six.StartLeaf(0, before);
  six.Run(1000);
  six.KillHub();
  six.Run(2000);
  CHECK(six.Counted(kDaily, 0) == 53);
  CHECK(six.Counted(kDaily, 1) == 53);
}

TEST_CASE("a report that is repeated after the hubs have folded it changes nothing") {
  Six six(quota::Policy::kFairShare, 600'000);
  std::optional<LeafDisk> first;
  for (int absence = 0; absence < 120; ++absence) {
    six.SetLink(0, Link::kClosed);
    REQUIRE(six.Spend(0, {kDaily, 1}));
    six.SetLink(0, Link::kUp);
    six.Run(Fleet::kStepMs);
    first = first.value_or(six.leaf(0).Save());
    six.Run(1000);
  }
  REQUIRE(first->share.rows.size() == 1);
  six.Run(620'000);
  REQUIRE(six.leaf(1).Save().totals.front().node == quota::kFolded);
  six.StartLeaf(0, *first);
  six.Run(3000);
  CHECK(six.Counted(kDaily) == 120);
  CHECK(six.leaf(0).keeper.SpentByOthers(six.now(), kDaily, 1).units == 120);
}

TEST_CASE("after keep_lost the leaves that see each other divide all that was free") {
  Six six;
  six.KillHubs();
  for (size_t i = 0; i < 2; ++i) {
    six.SetLink(i, Link::kClosed);
    six.leaf(i).share.SetCensus({.live_nodes = 2});
  }
  six.Run(kKeepLost.millis() - 1000);
  CHECK(six.Drain(0) == 100);
  six.Run(1000);
  CHECK(six.Drain(0) == 200);
  CHECK(six.Drain(1) == 300);
  CHECK(six.Drain(1, {kPerMinute, 1}) == 30);
}

TEST_CASE("a leaf without its control plane gets all that was free after keep_lost") {
  Six six;
  six.SetLink(0, Link::kClosed);
  six.leaf(0).share.SetCensus({});
  six.Run(kKeepLost.millis() - 1000);
  CHECK(six.Drain(0) == 100);
  six.Run(1000);
  CHECK(six.Drain(0) == 500);
}

TEST_CASE("the share of a minute limit slides, and that of a concurrency limit counts what a hub has admitted") {
  Six six;
  const Grant by_hub = six.Ask(0, {{kConcurrent, 1}});
  six.SetLink(0, Link::kClosed);
  CHECK(six.Ask(0, {{kConcurrent, 1}}).kind == Verdict::kAdmitted);
  CHECK(six.Ask(0, {{kConcurrent, 1}}).kind == Verdict::kSetAside);
  six.End(0, by_hub, 1);
  CHECK(six.Ask(0, {{kConcurrent, 1}}).kind == Verdict::kAdmitted);
  six.End(0, six.Ask(0, {{kPerMinute, 9}}), 4);
  six.Run(30'000);
  CHECK(six.Drain(0, {kPerMinute, 1}) == 6);
  CHECK(six.last.retry_after.millis() == 30'500);
  six.Run(30'550);
  CHECK(six.Drain(0, {kPerMinute, 1}) == 4);
}

TEST_CASE("a request that one limit rejects takes nothing of the share of another") {
  Six six;
  six.SetLink(0, Link::kClosed);
  const Grant grant = six.Ask(0, {{kDaily, 50}, {kPerMinute, 61}});
  CHECK((grant.kind == Verdict::kExhausted && grant.position == 1));
  CHECK(six.Drain(0) == 100);
  CHECK(six.Drain(0, {.limit = quota::Id(9, quota::Window::kMonth), .units = 1, .max = 30}) == 5);
}

TEST_CASE("only the first request waits for hubs that are silent") {
  Six six;
  six.SetLink(0, Link::kSilent);
  const Instant began = six.now().at;
  REQUIRE(six.Spend(0, {kDaily, 1}));
  CHECK(six.now().at - began <= kCutOffAfter + Duration::Millis(Fleet::kStepMs));
  const Instant later = six.now().at;
  REQUIRE(six.Spend(0, {kDaily, 1}));
  CHECK(six.now().at - later == Duration::Millis(Fleet::kStepMs));
}

TEST_CASE("the share judges a request under a limit that the hub does not have") {
  Six six;
  const quota::Limit newer{quota::Id(9, quota::Window::kDay), 12};
  REQUIRE(six.leaf(0).keeper.SetLimits(six.now(), {&newer, 1}).ok());
  CHECK(six.Spend(0, {newer.id, 2}));
  six.Run(1000);
  CHECK(six.Counted(newer.id) == 2);
}

TEST_CASE("a leaf that has never had totals has no share") {
  Six six(GENERATE(quota::Policy::kFairShare, quota::Policy::kFailClosed));
  six.SetLink(0, Link::kClosed);
  six.StartLeaf(0, {});
  six.SetLink(0, Link::kClosed);
  six.StartLeaf(0, six.leaf(0).Save());
  CHECK(!six.leaf(0).client.serves());
  CHECK(six.Ask(0, {{kDaily, 1}}).kind == Verdict::kNoHub);
}

TEST_CASE("under fail_closed a leaf without a hub rejects, but restores the totals of new hubs") {
  Six six(quota::Policy::kFailClosed);
  REQUIRE(six.Spend(0, {kDaily, 599}));
  six.Run(2000);
  six.KillHubs();
  CHECK(!six.leaf(0).client.serves());
  CHECK(six.Ask(0, {{kDaily, 1}}).kind == Verdict::kNoHub);
  six.AddHub();
  CHECK(six.Drain(0) == 1);
}

TEST_CASE("under fail_open a leaf without a hub admits any number of requests, and they count later") {
  Six six(quota::Policy::kFailOpen);
  six.SetLink(0, Link::kClosed);
  size_t admitted = 0;
  while (admitted <= kRequestsMax && six.Spend(0, {kDaily, 1})) {
    ++admitted;
    (void)six.leaf(0).client.TakeDecided();
  }
  six.SetLink(0, Link::kUp);
  six.Run(1000);
  CHECK(six.Counted(kDaily) == static_cast<int64_t>(kRequestsMax) + 1);
}

TEST_CASE("new hubs admit nothing until they have all totals of a leaf") {
  Six six;
  REQUIRE(six.Spend(0, {kDaily, 540}));
  std::vector<quota::Total> many;
  for (uint64_t i = 0; i < 3 * kRowsMax; ++i) {
    many.push_back({quota::Id(100 + i, quota::Window::kDay), quota::Cluster::kUnix / 86'400, 77, 1, 1});
  }
  six.hub().keeper.Merge(six.now(), many);
  six.Run(3000);
  six.KillHubs();
  for (size_t i = 0; i < 3; ++i) {
    six.SetLink(i, Link::kClosed);
    six.AddHub();
  }
  REQUIRE(six.Drain(0) == 10);
  six.Run(3000);
  const Batch claims{.kind = Batch::Kind::kFirstClaims, .claims = {{1, Claim::Kind::kAdmit, {{kDaily, 1}}}}};
  CHECK(six.hub().server.Receive(six.now(), 5, claims).kind == Batch::Kind::kNotReady);
  six.SetLink(0, Link::kUp);
  for (size_t i = 0; i < 3; ++i) {
    while (six.hub(i).server.restoration().waiting()) {
      six.Run(Fleet::kStepMs);
    }
    CHECK(six.Counted(kDaily, i) == 550);
    CHECK(six.Counted(many.back().limit, i) == 1);
  }
  CHECK(six.Drain(0) == 50);
}

TEST_CASE("a successor has its share beside the lost hubs, and everything keep_lost after their loss") {
  Six six;
  REQUIRE(six.Spend(0, {kDaily, 180}));
  six.Run(2000);
  six.KillHubs();
  REQUIRE(six.Spend(0, {kDaily, 20}));
  six.Run(100'000);
  quota::Outbox out;
  const auto lose_hubs = [&](quota::Keeper& keeper) {
    const std::vector<quota::NodeId> lost = {901, 902, 903};
    REQUIRE(keeper.SetMembers(six.now(), lost, out).ok());
    for (const quota::NodeId hub : lost) {
      keeper.Failed(six.now(), hub, out);
    }
    return &keeper;
  };
  FleetHub empty({.node = 900, .life = 900, .rules = {.keep_lost = kKeepLost}, .counted = false}, six.now());
  quota::Keeper* keeper = nullptr;
  SECTION("a leaf that is promoted") {
    keeper = lose_hubs(six.leaf(0).keeper);
    six.leaf(0).share.HandOver();
    CHECK(six.leaf(0).Save().share.rows.empty());
  }
  SECTION("an empty node") {
    keeper = lose_hubs(empty.keeper);
    const quota::Limit limit{kDaily, 600};
    REQUIRE(keeper->SetLimits(six.now(), {&limit, 1}).ok());
    while (empty.server.restoration().waiting()) {
      const Batch batch{.kind = Batch::Kind::kFirstClaims, .totals = six.leaf(0).totals.NextPage()};
      six.leaf(0).totals.Receive(empty.server.Receive(six.now(), 5, batch).totals, true);
    }
  }
  const auto free = [&] {
    keeper->Step(six.now(), out);
    return keeper->Explain(six.now(), keeper->PlaceOfNamed(kDaily).value()).free;
  };
  CHECK(free() == 100);
  six.Skip(Duration::Seconds(21));
  CHECK(free() == 400);
}

TEST_CASE("a new hub waits for leaves only if there are any, and not for ever") {
  Restoration alone(true);
  alone.OnLeaves({}, 0, false);
  CHECK(!alone.waiting());
  Restoration with_leaves(true);
  with_leaves.OnLeaves({}, 2, true);
  CHECK(!with_leaves.OnFrame({.restoring = true}));
  CHECK(!with_leaves.OnFrame({.kind = quota::Head::Kind::kNews}));  // it lacks what a third hub got from a leaf
  CHECK(Restoration(with_leaves).OnFrame({.kind = quota::Head::Kind::kTable}));
  CHECK(!Restoration(true).OnFrame({.kind = quota::Head::Kind::kTable}));  // it has joined hubs that were running
  with_leaves.OnLeaves(Instant() + kRestoreWithin - Duration::Millis(1), 2, true);
  CHECK(with_leaves.waiting());
  CHECK(with_leaves.OnLeaves(Instant() + kRestoreWithin, 2, true));
  CHECK(!with_leaves.waiting());
}

TEST_CASE("a share that has grown stays for a minute when other nodes return") {
  Six six;
  six.KillHubs();
  Share& share = six.leaf(0).share;
  share.SetCensus({.live_nodes = 1});
  six.Run(kKeepLost.millis() + 1000);
  share.SetCensus({.live_nodes = 2});
  six.Run(30'000);
  share.SetCensus({.live_nodes = 3});
  CHECK(share.Divisor() == 1);
  six.Run(31'000);
  CHECK(share.Divisor() == 3);
}

TEST_CASE("keep_lost runs from a hub's silence, however late gossip reports it") {
  Six six;
  quota::Keeper& keeper = six.hub().keeper;
  quota::Outbox out;
  six.Skip(Duration::Seconds(60));
  keeper.Failed(six.now(), six.hub_id(1), out);
  six.Skip(kKeepLost - Duration::Seconds(60));
  keeper.Step(six.now(), out);
  CHECK(keeper.counts().cut_off == 1);
  six.Skip(Duration::Seconds(8));
  keeper.Step(six.now(), out);
  CHECK(keeper.counts().cut_off == 0);
}

TEST_CASE("a new hub does not give up while it cannot take totals, or while they arrive") {
  Restoration hub(true);
  hub.OnLeaves({}, 1, false);
  hub.OnLeaves(Instant() + kRestoreWithin * 3, 1, true);
  CHECK(hub.waiting());
  hub.OnRows();
  hub.OnLeaves(Instant() + kRestoreWithin * 4, 1, true);
  CHECK(hub.waiting());
}

TEST_CASE("a new hub and a new leaf do not take each other's lack of totals for an unspent budget") {
  Six six;
  REQUIRE(six.Spend(0, {kDaily, 600}));
  six.Run(2000);
  six.KillHubs();
  six.SetLink(0, Link::kClosed);
  six.SetLink(1, Link::kClosed);
  six.StartLeaf(2, {});
  six.AddHub();
  six.Run(3000);
  CHECK(six.hub().server.restoration().waiting());
  CHECK(!six.leaf(2).client.serves());
  six.SetLink(0, Link::kUp);
  six.Run(1000);
  CHECK(six.Ask(2, {{kDaily, 1}}).kind == Verdict::kExhausted);
}

TEST_CASE("a hub keeps a sixteenth of a limit although the lost hubs may use all of it") {
  const quota::Moment now{Instant::FromMicros(1), quota::Cluster::kUnix};
  const quota::Policy policy = GENERATE(quota::Policy::kFairShare, quota::Policy::kFailClosed);
  FleetHub hub({.node = 900, .life = 900, .rules = {.policy = policy}, .counted = false}, now);
  const quota::Limit limit{kDaily, 1600};
  const quota::NodeId lost = 901;
  quota::Outbox out;
  const quota::Index place = hub.keeper.SetLimits(now, {&limit, 1})->places.front();
  REQUIRE(hub.keeper.SetMembers(now, {&lost, 1}, out).ok());
  hub.keeper.Failed(now, lost, out);
  CHECK(hub.keeper.Explain(now, place).free == (policy == quota::Policy::kFairShare ? 100 : 0));
}

TEST_CASE("a hub sends a leaf only the limits that have changed") {
  Six six;
  REQUIRE(six.Spend(0, {kDaily, 5}));
  six.Run(2000);
  std::vector<quota::Total> rows;
  const quota::TotalsCursor cursor = six.hub().keeper.ReadTotals({}, kRowsMax, rows);
  CHECK(std::ranges::count(rows, kDaily, &quota::Total::limit) == 1);
  CHECK(rows.size() == 2);  // The other row is the leaf's receipt.
  rows.clear();
  six.hub().keeper.ReadTotals(cursor, kRowsMax, rows);
  CHECK(rows.empty());
  REQUIRE(six.Spend(1, {kDaily, 7}));
  six.Run(500);
  six.hub().keeper.ReadTotals(cursor, kRowsMax, rows);
  CHECK(std::ranges::count(rows, kDaily, &quota::Total::limit) == 2);
  CHECK(rows.size() == 3);  // Only the second leaf's receipt has changed.
}

TEST_CASE("a leaf confirms its counts only when a hub has its costs and its share") {
  Six six;
  const Client& client = six.leaf(0).client;
  const auto counted_at_confirmation = [&] {
    const Ticket last = client.last_ticket();
    for (int step = 0; !client.HasDelivered(last); ++step) {
      REQUIRE(step < 100);
      six.Run(Fleet::kStepMs);
    }
    return std::max(six.Counted(kDaily, 0), six.Counted(kDaily, 1));
  };
  six.End(0, six.Ask(0, {{kDaily, 1}}), 7);
  CHECK(counted_at_confirmation() == 7);

  six.SetLink(0, Link::kClosed);
  REQUIRE(six.Spend(0, {kDaily, 5}));
  six.Run(5000);
  CHECK_FALSE(client.HasDelivered(client.last_ticket()));
  six.SetLink(0, Link::kUp);
  CHECK(counted_at_confirmation() == 12);

  six.Ask(0, {{kDaily, 1}});  // a running request does not delay it
  CHECK(counted_at_confirmation() == 13);
}

}  // namespace aurora::remote
