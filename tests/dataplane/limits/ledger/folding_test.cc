#include <algorithm>
#include <map>
#include <vector>

#include "dataplane/limits/ledger/calendar.h"
#include "shared/base/rng.h"
#include "tests/dataplane/limits/ledger/churn.h"
#include "tests/support/test.h"

namespace aurora::quota {
namespace {

void StartThreeHubs(Churn& churn) {
  for (NodeId id = 1; id <= 3; ++id) {
    churn.Start(id);
    churn.Spend(id, 1'000'000);
  }
  churn.Run(1);
}

void RequireSpent(const Churn& churn, int64_t units) {
  for (const auto& [id, hub] : churn.running()) {
    CAPTURE(id);
    REQUIRE(churn.Spent(id) == units);
  }
}

bool HasFolded(Churn& churn, NodeId id) {
  return churn.Cells(id).front().node == kFolded;
}

// So quickly that cells keep getting old enough to be folded afterwards.
void ComeAndGoQuickly(Churn& churn, NodeId first, NodeId last) {
  for (NodeId id = first; id <= last; ++id) {
    churn.Start(id);
    churn.Spend(id, 10);
    churn.Leave(id);
  }
}

// Random joins, departures, kills, returns, restarts and partitions, among up to about 16 hubs.
class RandomChurn {
 public:
  // A hub or the larger side of a partition is away for at most `away` starts, the smaller side sees at most 32.
  RandomChurn(uint64_t seed, int away) : rng_(seed), away_(away) { StartThreeHubs(churn); }

  void Step() {
    const int side = parted() && small_side_starts_ < 32 ? static_cast<int>(rng_.Below(2)) : 0;
    const std::vector<NodeId> hubs = HubsOf(side);
    const NodeId hub = hubs[rng_.Below(hubs.size())];
    const uint64_t dice = rng_.Below(100);
    if (dice < 40 && (churn.running().size() < 16 || hubs.size() == 1)) {
      Start(dice < 8 ? Returning(side) : ++last_id_, side);
    } else if (dice < 80 && hubs.size() > 1) {
      dice % 2 == 0 ? churn.Kill(hub) : churn.Leave(hub);
      gone_[hub] = {starts_, side};
    } else if (dice < 93) {
      churn.Spend(hub, 1000);
    } else if (dice < 95 && hubs.size() > 1) {
      churn.StepDownAndBack(hub);
    } else if (dice < 96 && !parted()) {
      RestartAll(hubs);
    } else if (!parted() && hubs.size() > 1) {
      churn.CutOff({hubs.begin(), hubs.begin() + static_cast<ptrdiff_t>(1 + rng_.Below(hubs.size() - 1))});
      heal_at_ = starts_ + 1 + static_cast<int>(rng_.Below(static_cast<uint64_t>(away_)));
      small_side_starts_ = 0;
    }
    churn.Run(5 + static_cast<int>(rng_.Below(5)));
    if (parted() && starts_ >= heal_at_) {
      churn.Heal();
      heal_at_ = 0;
    }
  }
  bool parted() const { return heal_at_ != 0; }

  Churn churn;

 private:
  struct Gone {
    int starts = 0;
    int side = 0;
  };

  std::vector<NodeId> HubsOf(int side) const {
    std::vector<NodeId> hubs;
    for (const auto& [id, hub] : churn.running()) {
      if (hub.side == side) {
        hubs.push_back(id);
      }
    }
    return hubs;
  }
  // Not across a partition, where nobody knows what a killed hub has not saved. One that returns during a partition
  // stays away from the other side until it heals.
  NodeId Returning(int side) {
    std::vector<NodeId> ids;
    for (const auto& [id, gone] : gone_) {
      if (gone.side == side && std::max(starts_, heal_at_) - gone.starts <= away_) {
        ids.push_back(id);
      }
    }
    return ids.empty() ? ++last_id_ : ids[rng_.Below(ids.size())];
  }
  void Start(NodeId id, int side) {
    gone_.erase(id);
    ++starts_;
    small_side_starts_ += side;
    churn.Start(id, side);
    churn.Spend(id, static_cast<int64_t>(1 + rng_.Below(1000)));
  }
  void RestartAll(const std::vector<NodeId>& hubs) {
    churn.Run(11);  // every hub saves
    for (const NodeId id : hubs) {
      churn.Kill(id);
    }
    for (const NodeId id : hubs) {
      churn.Start(id);
    }
  }

  Rng rng_;
  const int away_;
  std::map<NodeId, Gone> gone_;
  NodeId last_id_ = 3;
  int starts_ = 0;
  int heal_at_ = 0;
  int small_side_starts_ = 0;
};

TEST_CASE("after 1000 hubs have spent and gone, books and tables are no larger than after 100") {
  Churn churn;
  size_t table = 0;
  churn.on_frame = [&](NodeId, const Head& head, std::vector<Entry>& entries) {
    table = head.kind == Head::Kind::kTable ? std::max(table, entries.size()) : table;
  };
  StartThreeHubs(churn);
  ComeAndGo(churn, 101, 200);
  const size_t cells_after_100 = churn.Cells(1).size();
  const size_t table_after_100 = std::exchange(table, 0);
  for (NodeId id = 201; id <= 1100; ++id) {
    ComeAndGo(churn, id, id);
    RequireSpent(churn, churn.admitted());
  }
  CHECK(churn.admitted() == 3'000'000 + (101 + 1100) * 500);
  CHECK(churn.Cells(1).size() <= cells_after_100);
  CHECK(table <= table_after_100);
}

TEST_CASE("totals stay exact while no hub misses more than 32 others") {
  for (uint64_t seed = 1; seed <= 2; ++seed) {
    RandomChurn random(seed, 32);
    for (int step = 0; step < 700 || random.parted(); ++step) {
      CAPTURE(seed, step);
      random.Step();
      if (!random.parted()) {
        RequireSpent(random.churn, random.churn.admitted());
      }
    }
    CHECK(HasFolded(random.churn, random.churn.running().begin()->first));
  }
}

TEST_CASE("no spending is forgotten when hubs miss hundreds of others", "[long]") {
  for (uint64_t seed = 1; seed <= 2; ++seed) {
    RandomChurn random(seed + 10, 250);
    for (int step = 0; step < 700 || random.parted(); ++step) {
      CAPTURE(seed, step);
      random.Step();
      for (const auto& [id, hub] : random.churn.running()) {
        REQUIRE((random.parted() || random.churn.Spent(id) >= random.churn.admitted()));
      }
    }
  }
}

TEST_CASE("a hub that returns after its cell was folded counts only its own spending twice") {
  Churn churn;
  StartThreeHubs(churn);
  ComeAndGo(churn, 101, 300);
  churn.Start(121);
  RequireSpent(churn, churn.admitted() + 121);
}

TEST_CASE("a fold from the other side of a long partition keeps what former hubs spent on this side") {
  Churn churn;
  StartThreeHubs(churn);
  churn.CutOff({3});
  ComeAndGo(churn, 11, 42, 1);
  ComeAndGo(churn, 101, 300);
  churn.Heal();
  churn.Run(10);
  RequireSpent(churn, churn.admitted() + 1'000'000);  // hub 3 was folded while it ran
}

TEST_CASE("what former hubs spent in a long partition survives links that return one by one") {
  const int wait_s = GENERATE(range(0, 4));
  const bool isolated = GENERATE(false, true);  // then the next fold of hub 2 arrives in a table
  const NodeId last = GENERATE(300U, 310U);     // the floor is just below the cell of hub 11, or above it
  CAPTURE(wait_s, isolated, last);
  Churn churn;
  StartThreeHubs(churn);
  churn.CutOff({3});
  churn.Start(11, 1);
  churn.Spend(11, 50'000);
  churn.Leave(11);
  ComeAndGoQuickly(churn, 101, last);
  churn.Run(wait_s);
  churn.blocked = {{2, 3}};
  if (isolated) {
    churn.blocked.insert({1, 2});
  }
  churn.Heal();
  churn.Run(1);
  if (isolated) {
    churn.Link(2, 1);
  }
  churn.Link(3, 2);
  churn.Run(20);
  RequireSpent(churn, churn.admitted() + 1'000'000);  // hub 3 was folded while it ran
}

TEST_CASE("a cell from before a long partition does not replace its newer version on the other side") {
  Churn churn;
  StartThreeHubs(churn);
  churn.CutOff({3});
  churn.Start(4);  // hub 3 has never met it, so it cannot tell which cells are new to it
  churn.Leave(1);
  ComeAndGo(churn, 101, 200);
  churn.Spend(2, 50'000);
  churn.Leave(2);
  churn.Run(400);
  churn.Heal();
  churn.Run(10);
  RequireSpent(churn, churn.admitted() + 2'000'000);  // hubs 1 and 3 were folded
}

TEST_CASE("a hub adds the cells that only it has received to another hub's fold") {
  const bool member = GENERATE(false, true);  // whether hubs 1 and 2 remember hub 11 as a lost member
  CAPTURE(member);
  Churn churn;
  churn.slow_hub = 2;  // so hub 1 always folds first
  StartThreeHubs(churn);
  if (member) {
    churn.Start(11);
    churn.Kill(11);
  }
  churn.CutOff({3});
  churn.Start(11, 1);
  churn.Spend(11, 50'000);
  churn.Leave(11);
  ComeAndGoQuickly(churn, 101, 280);
  churn.blocked = {{1, 3}};
  churn.Heal();
  churn.Leave(3);
  REQUIRE_FALSE(HasFolded(churn, 1));
  churn.Run(120);
  CHECK(HasFolded(churn, 1));
  RequireSpent(churn, churn.admitted());
}

TEST_CASE("the first hubs that start with stored cells that were never renewed do not fold the others") {
  // Hub 4 is new and has no rows.
  const std::vector<NodeId> order = GENERATE(values<std::vector<NodeId>>({{1, 2, 3}, {1, 4, 2, 3}, {4, 1, 2, 3}}));
  CAPTURE(order);
  Churn churn;
  StartThreeHubs(churn);
  churn.Run(11);
  const auto version = static_cast<uint64_t>(churn.now().unix_seconds) * 1000;
  for (NodeId id = 1; id <= 3; ++id) {
    churn.Leave(id);
    for (NodeId former = 101; former <= 200; ++former) {
      churn.WriteRow(id, {Churn::kLimit.id, PeriodAt(Window::kMonth, Cluster::kUnix), former, 1, version + former});
    }
  }
  churn.Run(3600);
  for (const NodeId id : order) {
    churn.Start(id);
    churn.Run(10);
  }
  churn.Run(610);
  CHECK(HasFolded(churn, 1));
  RequireSpent(churn, churn.admitted() + 100);
}

TEST_CASE("a hub with a slow clock that restarts while it is cut off is heard again") {
  Churn churn;
  churn.slow_hub = 3;
  StartThreeHubs(churn);
  ComeAndGo(churn, 101, 160);
  churn.Spend(3, 5);
  churn.Run(11);
  const std::vector<Total> saved = churn.Disk(3);
  for (int i = 0; i < 8; ++i) {
    churn.Spend(3, 1);
    churn.Run(1);
  }
  churn.Kill(3);
  for (const Total& row : saved) {
    churn.WriteRow(3, row);
  }
  churn.Start(3, 1);
  churn.Spend(3, 70'000);
  churn.Run(5);
  churn.Heal();
  churn.Run(10);
  RequireSpent(churn, churn.admitted() - 8);  // the driver rebuilds what was not saved from the usage rows
}

TEST_CASE("empty cells of earlier runs do not hold up folding") {
  Churn churn;
  StartThreeHubs(churn);
  for (NodeId id = 4; id <= 5; ++id) {
    churn.Start(id);
    churn.SpendAndRefund(id);
    churn.Run(11);
    churn.Kill(id);
    churn.Start(id);
  }
  ComeAndGo(churn, 101, 250);
  CHECK(churn.Cells(1).size() < 100);
  RequireSpent(churn, churn.admitted());
}

TEST_CASE("with 16 hubs and 32 former ones nothing is folded or renewed") {
  Churn churn;
  for (NodeId id = 1; id <= 16; ++id) {
    churn.Start(id);
    churn.Spend(id, 1);
  }
  churn.Run(1);
  const uint64_t version = churn.Cells(1).front().version;
  ComeAndGo(churn, 101, 132);
  churn.Run(700);
  CHECK(churn.Cells(1).size() == 48);
  CHECK(churn.Cells(1).front().version == version);
}

TEST_CASE("a single stable hub folds the hubs that visit it") {
  Churn churn;
  churn.Start(1);
  for (NodeId id = 101; id <= 339; id += 2) {
    ComeAndGo(churn, id, id);
  }
  CHECK(HasFolded(churn, 1));
  RequireSpent(churn, churn.admitted());
}

TEST_CASE("a sender's own report counts even if its frame number is below the floor") {
  Cluster cluster(2, {Churn::kLimit});
  const uint32_t period = PeriodAt(Window::kMonth, Cluster::kUnix);
  cluster.Start(0, {{Churn::kLimit.id, period, kFolded, 500, 1'000'000}});
  cluster.Run(2000);
  for (int i = 0; i < 2; ++i) {
    Outbox out;
    const Entry entry{.limit = Churn::kLimit.id, .slot = period, .units = 7 + i};
    cluster[0].keeper->Receive(cluster.now(), 101, {.kind = Head::Kind::kTable, .life = 99, .number = 5}, {&entry, 1},
                               out);
    CHECK(cluster[0].Left() == Churn::kLimit.max - 507 - i);
  }
}

TEST_CASE("spending that a full book has no cell for still counts") {
  const Window window = GENERATE(Window::kMinute, Window::kMonth);
  Cluster cluster(2, {{Id(1, window), 10'000}});
  for (uint64_t owner = 1000; owner < 10'000; ++owner) {
    Outbox out;
    const Entry entry{Id(1, window), PeriodAt(window, Cluster::kUnix), 1, owner, 30'000, 1};
    cluster[0].keeper->Receive(cluster.now(), 101, {.kind = Head::Kind::kTablePart, .life = 2}, {&entry, 1}, out);
  }
  CHECK(cluster[0].Left() == 1000);
  cluster.Run(31'000);
  CHECK(cluster[0].Left() == (window == Window::kMinute ? 10'000 : 1000));
}

TEST_CASE("a hub that was a leaf for a while counts its own spending once") {
  Churn churn;
  StartThreeHubs(churn);
  churn.StepDownAndBack(1);
  churn.Spend(1, 5);
  churn.Run(1);
  RequireSpent(churn, 3'000'005);
}

}  // namespace
}  // namespace aurora::quota
