// When a keeper must be stepped while no loop has a request.
#include "tests/dataplane/limits/ledger/cluster.h"
#include "tests/support/test.h"

namespace aurora::quota {

TEST_CASE("a keeper with members rests until the end of its slot, but not while it counts a minute") {
  Cluster cluster(3, {{Id(1, Window::kMinute), 100}});
  const Keeper& keeper = *cluster[0].keeper;
  const Instant slot_began = cluster.now().at;
  cluster.Run(100);
  CHECK(keeper.NextDeadlineAtRest() > keeper.NextDeadline());
  CHECK(keeper.NextDeadlineAtRest() <= slot_began + Duration::Millis(kSlotMs));

  REQUIRE(cluster[1].Admit(0) == Verdict::Kind::kAdmitted);
  cluster.Run(1000);
  CHECK(keeper.NextDeadlineAtRest() == keeper.NextDeadline());

  cluster.Run(70'200);  // Neither a heartbeat nor the end of a slot is near.
  CHECK(keeper.NextDeadlineAtRest() > keeper.NextDeadline());
}

TEST_CASE("the first request after a rest gets back what it has not used") {
  Cluster cluster(1, {{Id(1, Window::kMinute), 100}});
  TestNode& node = cluster[0];
  node.up = false;  // The keeper is not stepped.
  cluster.Run(900);
  node.up = true;

  node.keeper->Resume(cluster.now());
  Booking booking = node.Ask(0, 80);
  REQUIRE(node.loop->Admit({&booking, 1}).kind == Verdict::Kind::kAdmitted);
  cluster.Run(2000);
  node.loop->Settle(booking, 10);
  cluster.Run(500);
  CHECK(node.Left() == 90);
}

}  // namespace aurora::quota
