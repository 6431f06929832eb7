#include "dataplane/limits/ledger/holds.h"

#include <vector>

#include "shared/base/rng.h"
#include "tests/dataplane/limits/ledger/cluster.h"
#include "tests/support/test.h"

namespace aurora::quota {
namespace {

constexpr Limit kHeldBudget{Id(1, Window::kMonth), 2000};
constexpr CostRange kLongStream{.least = 1, .most = 600, .guessed = true};

// One request under kHeldBudget.
class Spender {
 public:
  Spender(Cluster& cluster, size_t node, CostRange range, int64_t estimate)
      : node_(&cluster[node]), booking_(node_->Ask(0, estimate)), hold_{.budget = kHeldBudget.id, .range = range} {
    kind_ = AdmitWithHolds(*node_->keeper, cluster.now(), *node_->loop, {&booking_, 1}, {&hold_, 1}).kind;
  }
  Verdict::Kind kind() const { return kind_; }
  bool admitted() const { return kind_ == Verdict::Kind::kAdmitted; }
  void End(int64_t cost) {
    node_->loop->Settle(booking_, cost);
    ReleaseHolds(*node_->keeper, {&hold_, 1});
  }

 private:
  TestNode* node_;
  Booking booking_;
  BudgetHold hold_;
  Verdict::Kind kind_;
};

void SpendExactly(Cluster& cluster, int64_t cost) {
  Spender request(cluster, 0, {cost, cost}, cost);
  REQUIRE(request.admitted());
  request.End(cost);
  cluster.Run(500);
}

BudgetState BudgetStateAt(Cluster& cluster, size_t node) {
  return StateOfBudget(*cluster[node].keeper, cluster.now(), kHeldBudget, cluster[node].Left());
}

}  // namespace

TEST_CASE("parallel requests exceed a budget by at most one request for each hub, and none is rejected finally") {
  const size_t hubs = GENERATE(1U, 3U, 5U);
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    Rng rng(seed);
    Cluster cluster(hubs, {kHeldBudget});
    std::vector<Spender> running;
    for (int i = 0; i < 40; ++i) {
      const Spender request(cluster, rng.Next() % hubs, kLongStream, 10);
      REQUIRE(request.kind() != Verdict::Kind::kLimit);
      if (request.admitted()) {
        running.push_back(request);
      }
      cluster.Run(rng.Next() % 4 == 0 ? 20 : 0);
    }
    CHECK(running.size() >= 3);
    CHECK(running.size() * 600 <= 2000 + hubs * 600);

    for (Spender& request : running) {
      request.End(100);
    }
    cluster.Run(500);
    for (size_t hub = 0; hub < hubs; ++hub) {
      CHECK(cluster[hub].Left() == 2000 - 100 * static_cast<int64_t>(running.size()));
      CHECK(HeldOf(*cluster[hub].keeper, kHeldBudget.id) == 0);
    }
  }
}

TEST_CASE("all nodes reject finally only what does not fit without the running requests") {
  Cluster cluster(3, {kHeldBudget});
  SpendExactly(cluster, 500);
  Spender running(cluster, 0, {.least = 1, .most = 1800}, 1800);
  REQUIRE(running.admitted());
  cluster.Run(500);
  for (size_t hub = 0; hub < 3; ++hub) {
    CHECK(BudgetStateAt(cluster, hub) == BudgetState::kNearLimit);
  }
  for (size_t hub = 0; hub < 3; ++hub) {
    CHECK(Spender(cluster, hub, {1500, 1500}, 1500).kind() == Verdict::Kind::kHeld);
    CHECK(Spender(cluster, hub, {1501, 1501}, 1501).kind() == Verdict::Kind::kLimit);
  }

  running.End(0);
  for (int step = 0; step < 20; ++step) {
    Spender next(cluster, 1, {1500, 1500}, 1500);
    REQUIRE(next.kind() != Verdict::Kind::kLimit);
    if (next.admitted()) {
      return;
    }
    cluster.Run(10);
  }
  FAIL("the refund has not arrived");
}

TEST_CASE("a request whose node is killed keeps only its estimate") {
  Cluster cluster(3, {kHeldBudget}, {.policy = Policy::kFailOpen});
  for (int i = 0; i < 2; ++i) {
    REQUIRE(Spender(cluster, 2, {.least = 1, .most = 2500, .guessed = true}, 5).admitted());
    cluster.Run(500);
  }
  CHECK(Spender(cluster, 0, kLongStream, 10).kind() == Verdict::Kind::kHeld);

  cluster[2].up = false;
  cluster.Fail(0, 2);
  cluster.Fail(1, 2);
  cluster.Run(500);
  CHECK(cluster[0].Left() == 1990);
  CHECK(Spender(cluster, 0, {1991, 1991}, 1991).kind() == Verdict::Kind::kLimit);
  CHECK(Spender(cluster, 0, kLongStream, 10).admitted());
}

TEST_CASE("one request reserves all that is left only in the last tenth of a budget") {
  const auto next_after = [](int64_t spent) {
    Cluster cluster(1, {kHeldBudget});
    SpendExactly(cluster, spent);
    REQUIRE(Spender(cluster, 0, {.least = 1, .most = 1'000'000}, 10).admitted());
    return Spender(cluster, 0, kLongStream, 10).kind();
  };
  CHECK(next_after(1) == Verdict::Kind::kAdmitted);
  CHECK(next_after(1700) == Verdict::Kind::kAdmitted);
  CHECK(next_after(1800) == Verdict::Kind::kHeld);
}

TEST_CASE("known requests reserve their output limit only in the last tenth of a budget") {
  constexpr CostRange kTurn{.least = 1, .most = 15};
  const auto admitted_of = [&](int64_t spent) {
    Cluster cluster(1, {kHeldBudget});
    SpendExactly(cluster, spent);
    int admitted = 0;
    for (int i = 0; i < 50; ++i) {
      admitted += Spender(cluster, 0, kTurn, 1).admitted() ? 1 : 0;
    }
    return admitted;
  };
  CHECK(admitted_of(1700) == 50);
  CHECK(admitted_of(1800) == 14);
}

TEST_CASE("all nodes see that a budget rejects requests, until it serves others or has room again") {
  Cluster cluster(3, {kHeldBudget});
  SpendExactly(cluster, 1100);
  CHECK(BudgetStateAt(cluster, 1) == BudgetState::kOk);
  REQUIRE(Spender(cluster, 2, {1000, 1000}, 1000).kind() == Verdict::Kind::kLimit);
  cluster.Run(700'000);
  for (size_t hub = 0; hub < 3; ++hub) {
    CHECK(BudgetStateAt(cluster, hub) == BudgetState::kRejecting);
  }
  CHECK(StateOfBudget(*cluster[1].keeper, cluster.now(), {kHeldBudget.id, 3000}, 1900) == BudgetState::kOk);

  SpendExactly(cluster, 10);
  CHECK(BudgetStateAt(cluster, 1) == BudgetState::kOk);
  SpendExactly(cluster, 889);
  CHECK(BudgetStateAt(cluster, 1) == BudgetState::kNearLimit);
  SpendExactly(cluster, 1);
  CHECK(BudgetStateAt(cluster, 1) == BudgetState::kExhausted);
}

}  // namespace aurora::quota
