#include <algorithm>

#include "tests/dataplane/limits/ledger/cluster.h"
#include "tests/support/test.h"

namespace aurora::quota {
namespace {

using Kind = Verdict::Kind;

std::vector<Limit> Many(uint64_t count) {
  std::vector<Limit> limits;
  for (uint64_t i = 1; i <= count; ++i) {
    limits.push_back({Id(i, Window::kMinute), 100});
  }
  return limits;
}

TEST_CASE("more news than a frame may hold goes out in several frames, and all of it arrives") {
  constexpr size_t kCount = 2 * kFrameEntriesMax + 1;
  Cluster cluster(2, Many(kCount));
  for (size_t i = 0; i < kCount; ++i) {
    REQUIRE(cluster[0].Admit(i) == Kind::kAdmitted);
  }
  cluster.Run(200);
  CHECK(cluster.largest_frame() == kFrameEntriesMax);
  const auto all = [&](size_t node) {
    size_t right = 0;
    for (size_t i = 0; i < kCount; ++i) {
      right += size_t{cluster[node].Free(i) == 99};
    }
    return right;
  };
  CHECK(all(0) == kCount);
  CHECK(all(1) == kCount);
  cluster.Start(1);  // the table is as long
  cluster.Run(2'000);
  CHECK(all(1) == kCount);
}

TEST_CASE("a lost frame is noticed, and a table makes up for it") {
  Cluster cluster(2, Many(1));
  cluster.SetLinked(false);
  REQUIRE(cluster[0].Admit(0, 10) == Kind::kAdmitted);
  cluster.Run(200);
  CHECK(cluster[0].Free() == 80);  // nobody has confirmed it
  cluster.SetLinked(true);
  cluster.Run(2'500);
  CHECK(cluster[0].Free() == 90);
  CHECK(cluster[1].Free() == 90);
}

TEST_CASE("a node counts for limits that its own policy does not have yet") {
  Cluster cluster(2, Many(1));
  const Limit fresh{Id(77, Window::kDay), 50};
  const Moment now = cluster.now();
  const auto placed = cluster[0].keeper->SetLimits(now, {&fresh, 1}).value();
  Booking booking{.limit = placed.places[0], .units = 20};
  REQUIRE(cluster[0].loop->Admit({&booking, 1}).kind == Kind::kAdmitted);
  cluster.Run(300);
  const auto later = cluster[1].keeper->SetLimits(cluster.now(), {&fresh, 1}).value();
  CHECK((*cluster[1].words)[later.places[0]].free.load() == 30);
}

TEST_CASE("a limit that changes moves what is free by the difference") {
  Cluster cluster(1, Many(2));
  REQUIRE(cluster[0].Admit(0, 40) == Kind::kAdmitted);
  cluster.Run(100);
  const std::vector<Limit> changed = {{Id(1, Window::kMinute), 30}, {Id(2, Window::kMinute), 500}};
  const auto placed = cluster[0].keeper->SetLimits(cluster.now(), changed).value();
  CHECK(placed.places == cluster[0].places);
  CHECK(cluster[0].Free(0) == -10);
  CHECK(cluster[0].Free(1) == 500);
}

TEST_CASE("the place of a limit is used again only when no snapshot names it any more") {
  Cluster cluster(1, Many(3));
  Keeper& keeper = *cluster[0].keeper;
  const Limit fresh{Id(9, Window::kMinute), 7};
  const std::vector<LimitId> gone = {Id(2, Window::kMinute), Id(3, Window::kMinute)};
  const Keeper::Placed placed = keeper.SetLimits(cluster.now(), {&fresh, 1}, gone).value();
  CHECK(placed.places[0] == 3);
  keeper.Reclaim(placed.generation);
  const Limit next{Id(10, Window::kMinute), 8};
  const Index place = keeper.SetLimits(cluster.now(), {&next, 1}).value().places[0];
  CHECK((place == 1 || place == 2));
  CHECK((*cluster[0].words)[place].free.load() == 8);
}

TEST_CASE("a frame that makes no sense changes nothing") {
  Cluster cluster(2, {{Id(1, Window::kMinute), 100}, {Id(2, Window::kDay), 100}});
  Keeper& keeper = *cluster[0].keeper;
  const std::vector<Entry> entries = {
      {.limit = Id(1, Window::kMinute), .slot = 5, .units = -7},
      {.limit = Id(1, Window::kMinute), .slot = 5, .units = kUnitsMax + 1},
      {.limit = Id(1, Window::kMinute) | 6, .slot = 5, .units = 5},
      {.limit = Id(2, Window::kDay), .slot = 3, .units = 5},  // 1970
  };
  Outbox out;
  const Head head{.kind = Head::Kind::kTable, .life = 99, .number = 1, .life_ms = 5'000};
  keeper.Receive(cluster.now(), 101, head, entries, out);
  keeper.Receive(cluster.now(), 555, head, entries, out);  // nobody
  keeper.Receive(cluster.now(), 101, {}, entries, out);
  keeper.Receive(cluster.now(), 101, head, std::vector<Entry>(kFrameEntriesMax + 1, entries[0]), out);
  CHECK(cluster[0].Free(0) == 100);
  CHECK(cluster[0].Free(1) == 100);
}

TEST_CASE("idle nodes send one frame a second and keep no books") {
  Cluster cluster(2, Many(100));
  REQUIRE(cluster[0].Admit(5) == Kind::kAdmitted);
  cluster.Run(70'000);
  CHECK(cluster[0].keeper->counts().active == 0);
  CHECK(cluster[1].keeper->counts().active == 0);
  CHECK(cluster[0].keeper->counts().limits == 100);
  Outbox out;
  cluster[0].keeper->Step(cluster.now(), out);
  CHECK(out.entries.empty());
}

}  // namespace
}  // namespace aurora::quota
