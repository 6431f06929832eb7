#include <algorithm>
#include <deque>

#include "tests/dataplane/limits/ledger/cluster.h"
#include "tests/support/test.h"

namespace aurora::quota {
namespace {

using Kind = Verdict::Kind;

const Limit kRequests{Id(1, Window::kMinute), 10};
const Limit kTokens{Id(2, Window::kMinute), 1000};
const Limit kRunning{Id(3, Window::kRunning), 2};
const Limit kDaily{Id(4, Window::kDay), 100};

TEST_CASE("one node alone admits exactly its limit, and again when the minute is over") {
  Cluster cluster(1, {kRequests});
  CHECK(cluster[0].keeper->ready());
  for (int i = 0; i < 10; ++i) {
    CHECK(cluster[0].Admit(0) == Kind::kAdmitted);
  }
  CHECK(cluster[0].Admit(0) == Kind::kLimit);
  cluster.Run(59'000);
  CHECK(cluster[0].Admit(0) == Kind::kLimit);
  cluster.Run(3'000);
  CHECK(cluster[0].Free() == 10);
}

TEST_CASE("a request that one limit refuses is counted in none") {
  Cluster cluster(1, {kRequests, kTokens, kRunning});
  std::vector<Booking> bookings = {cluster[0].Ask(0, 1), cluster[0].Ask(2, 1), cluster[0].Ask(1, 1001)};
  const Verdict verdict = cluster[0].loop->Admit(bookings);
  CHECK(verdict.kind == Kind::kLimit);
  CHECK(verdict.booking == 2);
  CHECK(cluster[0].Free(0) == 10);
  CHECK(cluster[0].Free(1) == 1000);
  CHECK(cluster[0].Free(2) == 2);
}

TEST_CASE("a request without cost passes a limit that is used up") {
  Cluster cluster(1, {kTokens});
  CHECK(cluster[0].Admit(0, 1000) == Kind::kAdmitted);
  CHECK(cluster[0].Admit(0, 0) == Kind::kAdmitted);
  CHECK(cluster[0].Admit(0, 1) == Kind::kLimit);
}

TEST_CASE("a running request takes its place until it ends, and gives it back once") {
  Cluster cluster(1, {kRunning});
  Booking first = cluster[0].Ask(0, 1);
  CHECK(cluster[0].loop->Admit({&first, 1}).kind == Kind::kAdmitted);
  CHECK(cluster[0].Admit(0) == Kind::kAdmitted);
  CHECK(cluster[0].Admit(0) == Kind::kLimit);
  cluster.Run(120'000);
  CHECK(cluster[0].Admit(0) == Kind::kLimit);
  cluster[0].loop->Release(first);
  cluster[0].loop->Release(first);
  cluster.Run(100);
  CHECK(cluster[0].Free() == 1);
}

TEST_CASE("what a request cost less than booked goes back to its slot") {
  Cluster cluster(3, {kTokens, kDaily});
  std::vector<Booking> bookings = {cluster[0].Ask(0, 300), cluster[0].Ask(1, 30)};
  REQUIRE(cluster[0].loop->Admit(bookings).kind == Kind::kAdmitted);
  cluster.Run(5'000);
  CHECK(cluster[1].Free(0) == 700);
  cluster[0].loop->Settle(bookings[0], 100);
  cluster[0].loop->Settle(bookings[1], 10);
  cluster[0].loop->Settle(bookings[1], 10);
  cluster.Run(1'000);
  for (size_t i = 0; i < 3; ++i) {
    CHECK(cluster[i].Free(0) == 900);
    CHECK(cluster[i].Free(1) == 90);
  }
  cluster.Run(62'000);
  CHECK(cluster[2].Free(0) == 1000);
  CHECK(cluster[2].Free(1) == 90);
}

TEST_CASE("a booking made while the slot changes goes back to the day, but to no slot of the minute") {
  Cluster cluster(1, {kTokens, kDaily});
  cluster.Run(2'000);
  std::vector<Booking> bookings = {cluster[0].Ask(0, 300), cluster[0].Ask(1, 30)};
  cluster[0].words->slot |= kSlotOrLater;
  REQUIRE(cluster[0].loop->Admit(bookings).kind == Kind::kAdmitted);
  cluster.Run(1'000);
  cluster[0].loop->Settle(bookings[0], 100);
  cluster[0].loop->Settle(bookings[1], 10);
  cluster.Run(1'000);
  CHECK(cluster[0].Free(0) == 700);
  CHECK(cluster[0].Free(1) == 90);
}

TEST_CASE("nothing goes back to a slot that has ended") {
  Cluster cluster(1, {kTokens, kDaily});
  std::vector<Booking> bookings = {cluster[0].Ask(0, 300), cluster[0].Ask(1, 30)};
  REQUIRE(cluster[0].loop->Admit(bookings).kind == Kind::kAdmitted);
  cluster.Run(62'000);
  REQUIRE(cluster[0].Admit(0, 900) == Kind::kAdmitted);
  cluster.Run(100);
  cluster[0].loop->Settle(bookings[0], 0);
  cluster.Run(100);
  CHECK(cluster[0].Free(0) == 100);
  cluster.Run(86'400'000);  // the next day
  cluster[0].loop->Settle(bookings[1], 0);
  cluster.Run(100);
  CHECK(cluster[0].Free(1) == 100);
}

TEST_CASE("what a request cost more than booked counts, even above the limit") {
  Cluster cluster(2, {kTokens});
  Booking booking = cluster[0].Ask(0, 900);
  REQUIRE(cluster[0].loop->Admit({&booking, 1}).kind == Kind::kAdmitted);
  cluster.Run(1000);
  cluster[0].loop->Settle(booking, 1500);
  cluster.Run(1000);
  CHECK(cluster[1].Free(0) == -500);
  CHECK(cluster[1].Admit(0) == Kind::kLimit);
}

TEST_CASE("one node may use the whole limit, but not at once") {
  Cluster cluster(3, {{Id(1, Window::kMinute), 600}});
  int admitted = 0;
  while (cluster[0].Admit(0) == Kind::kAdmitted) {
    ++admitted;
  }
  CHECK(admitted == 200);
  CHECK(cluster[0].Admit(0) == Kind::kUnconfirmed);
  for (int i = 0; i < 100; ++i) {
    cluster.Run(20);
    while (cluster[0].Admit(0) == Kind::kAdmitted) {
      ++admitted;
    }
  }
  CHECK(admitted >= 600);
  CHECK(admitted <= 602);
}

TEST_CASE("requests that wait for slow confirmations ask for them once a second") {
  Cluster cluster(3, {{Id(1, Window::kMinute), 600}});
  while (cluster[0].Admit(0) == Kind::kAdmitted) {
  }
  std::deque<TestFrame> frames;
  Moment now = cluster.now();
  for (int ms = 0; ms < 1500; ms += 10) {
    now.at = now.at + Duration::Millis(10);
    REQUIRE(cluster[0].Admit(0) == Kind::kUnconfirmed);
    Outbox out;
    cluster[0].keeper->Step(now, out);
    Enqueue(cluster[0].id, out, frames);
  }
  const NodeId peer = cluster[1].id;
  CHECK(std::ranges::count_if(frames, [peer](const TestFrame& f) { return f.to == peer && f.head.urgent; }) == 2);
}

TEST_CASE("nodes that are hit in the same moment admit no more than the limit and one request for each other node") {
  Cluster cluster(3, {{Id(1, Window::kMinute), 600}});
  int admitted = 0;
  for (int round = 0; round < 100; ++round) {
    for (size_t i = 0; i < 3; ++i) {
      for (int n = 0; n < 300; ++n) {
        admitted += cluster[i].Admit(0) == Kind::kAdmitted ? 1 : 0;
      }
    }
    cluster.Run(10);
  }
  CHECK(admitted >= 600);
  CHECK(admitted <= 602);
}

}  // namespace
}  // namespace aurora::quota
