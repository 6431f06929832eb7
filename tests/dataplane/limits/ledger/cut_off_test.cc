#include <algorithm>

#include "dataplane/limits/ledger/calendar.h"
#include "tests/dataplane/limits/ledger/cluster.h"
#include "tests/support/test.h"

namespace aurora::quota {
namespace {

using Kind = Verdict::Kind;

// Three nodes spend 150 of 600; then node 2 is cut off from the others.
Cluster Cut(Policy policy, Duration keep_lost = Duration::Max()) {
  Cluster cluster(3, {{Id(1, Window::kMinute), 600}, {Id(2, Window::kMonth), 600}, {Id(3, Window::kDay), 900}},
                  {.policy = policy, .keep_lost = keep_lost});
  for (size_t limit = 0; limit < 2; ++limit) {
    for (size_t i = 0; i < 3; ++i) {
      REQUIRE(cluster[i].Admit(limit, 50) == Kind::kAdmitted);
    }
  }
  cluster.Run(20'000);
  cluster.SetLinked(false);
  cluster.Run(5'000);
  cluster.Fail(0, 2);
  cluster.Fail(1, 2);
  cluster.Fail(2, 0);
  cluster.Fail(2, 1);
  return cluster;
}

TEST_CASE("fair_share: each side may use its part of what was free") {
  Cluster cluster = Cut(Policy::kFairShare);
  for (size_t limit = 0; limit < 2; ++limit) {
    CHECK(cluster[0].Left(limit) == 300);
    CHECK(cluster[2].Left(limit) == 150);
  }
  CHECK(cluster[0].Left(2) == 600);  // nobody has used this one
  CHECK(cluster[2].Left(2) == 300);
  CHECK(cluster[2].Admit(0, 200) == Kind::kAside);
}

TEST_CASE("fair_share: what comes back is shared in the same proportion") {
  Cluster cluster = Cut(Policy::kFairShare);
  cluster.Run(60'000);
  CHECK(cluster[0].Left(0) == 400);
  CHECK(cluster[2].Left(0) == 200);
}

TEST_CASE("fail_closed: the smaller side uses nothing, the larger one everything from the next window on") {
  Cluster cluster = Cut(Policy::kFailClosed);
  CHECK(cluster[2].Free(0) <= 0);
  CHECK(cluster[2].Free(2) <= 0);
  CHECK(cluster[0].Left(0) == 300);
  cluster.Run(75'000);
  CHECK(cluster[0].Left(0) == 600);
  CHECK(cluster[2].Free(0) <= 0);
}

TEST_CASE("fail_open: each side may use everything") {
  Cluster cluster = Cut(Policy::kFailOpen);
  CHECK(cluster[0].Left(0) == 450);
  CHECK(cluster[2].Left(0) == 450);
}

TEST_CASE("when a member is back, everybody knows what it spent, and nothing is set aside") {
  Cluster cluster = Cut(Policy::kFairShare);
  REQUIRE(cluster[2].Admit(1, 40) == Kind::kAdmitted);
  cluster.Run(100);
  cluster.SetLinked(true);
  for (size_t i = 0; i < 3; ++i) {
    for (size_t j = 0; j < 3; ++j) {
      if (i != j) {
        cluster.Connect(i, j);
      }
    }
  }
  cluster.Run(2'000);
  for (size_t i = 0; i < 3; ++i) {
    CHECK(cluster[i].Free(1) == 600 - 150 - 40);
  }
}

TEST_CASE("a restart forgets nothing that another node knows") {
  Cluster cluster(3, {{Id(1, Window::kMinute), 600}, {Id(2, Window::kMonth), 600}});
  REQUIRE(cluster[1].Admit(0, 100) == Kind::kAdmitted);
  REQUIRE(cluster[1].Admit(1, 100) == Kind::kAdmitted);
  cluster.Run(1'000);
  cluster.Start(1);
  CHECK_FALSE(cluster[1].keeper->ready());
  cluster.Run(1'500);
  REQUIRE(cluster[1].keeper->ready());
  REQUIRE(cluster[1].Admit(1, 10) == Kind::kAdmitted);
  cluster.Run(1'000);
  for (size_t i = 0; i < 3; ++i) {
    CHECK(cluster[i].Free(0) == 500);
    CHECK(cluster[i].Free(1) == 490);
  }
  cluster.Run(65'000);
  CHECK(cluster[1].Free(0) == 600);
}

TEST_CASE("what is rebuilt from usage rows raises what an earlier life spent, and never lowers it") {
  const LimitId id = Id(2, Window::kMonth);
  Cluster cluster(2, {{id, 600}});
  REQUIRE(cluster[1].Admit(0, 100) == Kind::kAdmitted);
  cluster.Run(1'000);
  cluster.Start(1);
  cluster.Run(1'500);
  const int64_t units = GENERATE(90, 130);
  const Total rebuilt{.limit = id, .period = PeriodAt(Window::kMonth, Cluster::kUnix), .units = units};
  cluster[1].keeper->RaiseEarlier(cluster.now(), {&rebuilt, 1});
  cluster.Run(1'000);
  CHECK(cluster[0].Free() == 600 - std::max<int64_t>(units, 100));
  CHECK(cluster[1].Free() == cluster[0].Free());
}

TEST_CASE("what is rebuilt from usage rows counts although the clock was set back between two starts") {
  const LimitId id = Id(2, Window::kMonth);
  Cluster cluster(2, {{id, 600}});
  Total total{.limit = id, .period = PeriodAt(Window::kMonth, Cluster::kUnix), .node = cluster[1].id, .units = 100};
  total.version = 1'000'000'000;
  cluster.Start(1, {total});
  cluster.Run(1'500);
  total.units = 130;
  cluster[1].keeper->RaiseEarlier(cluster.now(), {&total, 1});
  cluster.Run(1'000);
  CHECK(cluster[0].Free() == 470);
  CHECK(cluster[1].Free() == 470);
}

TEST_CASE("running requests of a data plane that is known to be down count no more, and nothing is kept for it") {
  Cluster cluster(2, {{Id(3, Window::kRunning), 10}});
  REQUIRE(cluster[1].Admit(0, 5) == Kind::kAdmitted);
  cluster.Run(500);
  CHECK(cluster[0].Free() == 5);
  cluster[1].up = false;
  Outbox out;
  cluster[0].keeper->Down(cluster.now(), cluster[1].id, out);
  CHECK(cluster[0].Free() == 10);
}

TEST_CASE("a member that is removed is not waited for, and nothing is kept for it") {
  Cluster cluster = Cut(Policy::kFairShare);
  Outbox out;
  const NodeId other = cluster[1].id;
  REQUIRE(cluster[0].keeper->SetMembers(cluster.now(), {&other, 1}, out).ok());
  CHECK(cluster[0].Left(0) == 450);
  CHECK(cluster[0].words->weight.load() == 2);
}

TEST_CASE("the share of a lost member is free after keep_lost, and not before") {
  Cluster cluster = Cut(Policy::kFairShare, Duration::Seconds(120));
  cluster.SetLinked(true);  // nodes 0 and 1 hear each other; no frame goes to a member that has failed
  cluster.Run(119'000);
  CHECK(cluster[0].Left(2) == 600);
  cluster.Run(2'000);
  CHECK(cluster[0].Left(2) == 900);
  CHECK(cluster[0].Left(1) == 450);
  CHECK(cluster[2].Left(2) == 900);  // the price: so does the other side
  CHECK(cluster[0].words->weight.load() == 2);
  CHECK(cluster[0].keeper->counts().cut_off == 0);
}

TEST_CASE("fail_closed: only the larger side frees the share of a lost member") {
  Cluster cluster = Cut(Policy::kFailClosed, Duration::Seconds(120));
  cluster.Run(121'000);
  CHECK(cluster[0].Left(2) == 900);
  CHECK(cluster[2].Free(2) <= 0);
}

TEST_CASE("a member that returns after keep_lost has its share again") {
  Cluster cluster = Cut(Policy::kFairShare, Duration::Seconds(10));
  cluster.Run(11'000);
  cluster.SetLinked(true);
  for (size_t i = 0; i < 9; ++i) {
    cluster.Connect(i / 3, i % 3);
  }
  cluster.Run(3'000);
  CHECK(cluster[0].words->weight.load() == 3);
  cluster.SetLinked(false);
  cluster.Fail(0, 2);
  cluster.Run(9'000);
  CHECK(cluster[0].Left(2) == 600);
}

TEST_CASE("shares that keep_lost has freed are not set aside again while the links return one by one") {
  Cluster cluster = Cut(Policy::kFairShare, Duration::Seconds(30));
  Keeper& alone = *cluster[2].keeper;
  Outbox unsent;
  if (GENERATE(false, true)) {  // as if node 1 had become a hub during the partition
    REQUIRE(alone.SetMembers(cluster.now(), std::vector{cluster[0].id}, unsent).ok());
  }
  cluster.SetLinked(true);
  cluster.Connect(0, 1);
  cluster.Connect(1, 0);
  cluster.Run(31'000);
  REQUIRE(cluster[0].keeper->counts().heard == 1);
  REQUIRE(cluster[2].Left(1) == 450);
  Outbox table;
  cluster[0].keeper->Connected(cluster.now(), cluster[2].id, table);
  std::deque<TestFrame> frames;
  Enqueue(cluster[0].id, table, frames);
  for (const TestFrame& frame : frames) {
    if (frame.to == cluster[2].id) {
      alone.Receive(cluster.now(), frame.from, frame.head, frame.entries, unsent);
    }
  }
  CHECK(cluster[2].Left(1) == 450);
}

TEST_CASE("what is set aside is not spent, and a client is told to come back when it is free") {
  Cluster cluster = Cut(Policy::kFairShare, Duration::Seconds(30));
  const Word& month = (*cluster[0].words)[cluster[0].places[1]];
  CHECK(month.aside.load() == 150);
  CHECK(month.Unspent() == 450);
  CHECK(cluster[0].Admit(1, 450) == Kind::kAside);
  CHECK(cluster[0].Admit(1, 451) == Kind::kLimit);
  CHECK(cluster[0].keeper->RetryAfter(cluster.now(), cluster[0].places[1], 450) == Duration::Seconds(30));
  CHECK(cluster[0].keeper->RetryAfter(cluster.now(), cluster[0].places[1], 451) > Duration::Seconds(86'400));
}

TEST_CASE("a member that is lost before its data plane ran has no share") {
  Cluster cluster(2, {{Id(1, Window::kMonth), 600}});
  Outbox out;
  const std::vector<NodeId> others = {cluster[1].id, 999};
  REQUIRE(cluster[0].keeper->SetMembers(cluster.now(), others, out).ok());
  cluster[0].keeper->Failed(cluster.now(), 999, out);
  CHECK(cluster[0].Left() == 600);
  CHECK(cluster[0].words->weight.load() == 2);
}

TEST_CASE("in active_passive a unit counts once, and nothing is set aside") {
  Cluster cluster(3, {{Id(1, Window::kMinute), 600}}, {.one_admits = true});
  REQUIRE(cluster[0].Admit(0, 600) == Kind::kAdmitted);
  CHECK(cluster[0].Free() == 0);
  cluster.Run(200);
  CHECK(cluster[1].Free() == 0);  // a new active node would know
  cluster.Run(62'000);
  cluster.Fail(0, 1);
  CHECK(cluster[0].Free() == 600);
}

TEST_CASE("a hub that hears no other hub gets all that was free after keep_lost, without a verdict of gossip") {
  Cluster cluster(3, {{Id(1, Window::kMonth), 600}}, {.keep_lost = Duration::Seconds(20)});
  cluster.SetLinked(false);
  REQUIRE(cluster[0].Admit(0, 200) == Kind::kAdmitted);
  cluster.Run(25'000);
  CHECK(cluster[0].Admit(0) == Kind::kUnconfirmed);
  cluster.Run(3'000);
  CHECK(cluster[0].Free() == 400);
  cluster.SetLinked(true);  // the links never changed, so nothing but frames tells the hubs
  cluster.Run(5'000);
  for (size_t i = 0; i < 3; ++i) {
    CHECK(cluster[i].Free() == 400);
    CHECK(cluster[i].keeper->counts().heard == 2);
  }
}

TEST_CASE("silence frees no share while another hub is heard, under fail_closed, or if shares are kept forever") {
  const int kind = GENERATE(0, 1, 2);
  Cluster cluster(3, {{Id(1, Window::kMonth), 600}},
                  {.policy = kind == 1 ? Policy::kFailClosed : Policy::kFairShare,
                   .keep_lost = kind == 2 ? Duration::Max() : Duration::Seconds(20)});
  cluster[1].up = kind == 0;
  cluster[2].up = false;
  REQUIRE(cluster[0].Admit(0, 200) == Kind::kAdmitted);
  cluster.Run(60'000);
  CHECK(cluster[0].Admit(0) == Kind::kUnconfirmed);
}

TEST_CASE("a hub that stood still does not take that time for the silence of the others") {
  Cluster cluster(3, {{Id(1, Window::kMonth), 600}}, {.keep_lost = Duration::Seconds(20)});
  cluster[0].up = false;
  cluster.Run(60'000);
  cluster.SetLinked(false);
  cluster[0].up = true;
  cluster.Run(1'000);
  REQUIRE(cluster[0].Admit(0, 200) == Kind::kAdmitted);
  CHECK(cluster[0].Admit(0) == Kind::kUnconfirmed);
}

TEST_CASE("a starting hub sets the share of a connected but silent hub aside, until that one responds") {
  Cluster cluster(3, {{Id(1, Window::kMonth), 600}});
  cluster[2].up = false;
  cluster.Start(0);
  cluster.Connect(0, 2);
  cluster.Run(6'000);
  CHECK(!cluster[0].keeper->ready());
  cluster.Run(2'000);
  CHECK(cluster[0].keeper->ready());
  CHECK(cluster[0].Left() == 400);
  cluster[2].up = true;
  cluster.Run(5'000);
  CHECK(cluster[0].Left() == 600);
}

}  // namespace
}  // namespace aurora::quota
