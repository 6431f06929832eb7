// Budgets after the maintenance of hubs. AURORA_RECOVERY_SEEDS sets the number of random runs of each test.
#include <array>
#include <cstdlib>
#include <functional>
#include <string>

#include "tests/dataplane/limits/remote/maintenance.h"
#include "tests/support/sanitized.h"
#include "tests/support/test.h"

namespace aurora::remote {
namespace {

using Fault = std::function<void(Maintenance& cluster, size_t hub)>;

uint64_t Seeds() {
  const char* const wanted = std::getenv("AURORA_RECOVERY_SEEDS");  // NOLINT(concurrency-mt-unsafe)
  return wanted != nullptr ? std::stoull(wanted) : (testing::kSanitized ? 1 : 3);
}

void PauseHub(Maintenance& cluster, size_t hub) {
  cluster.Pause(hub, 2000);
}

void RestartHub(Maintenance& cluster, size_t hub) {
  cluster.Stop(hub);
  cluster.Run(2000);
  cluster.Start(hub);
}

void KillHub(Maintenance& cluster, size_t hub) {
  cluster.Kill(hub);
  cluster.Run(2000);
  cluster.Start(hub);
}

void LosePackets(Maintenance& cluster, size_t /*hub*/) {
  cluster.SetLossPercent(30);
}

void DoAnything(Maintenance& cluster, size_t hub) {
  cluster.SetLossPercent(cluster.rng().OneIn(2) ? 30 : 0);
  cluster.Run(3000);
  const std::array<Fault, 3> faults = {PauseHub, RestartHub, KillHub};
  faults[cluster.rng().Below(faults.size())](cluster, hub);
}

// Each hub has the fault once in about a minute of traffic. It returns when all requests have ended.
void Disturb(Maintenance& cluster, size_t hubs, const Fault& fault) {
  cluster.SetTraffic(true);
  for (size_t hub = 0; hub < hubs; ++hub) {
    cluster.Run(5000 + static_cast<int64_t>(cluster.rng().Below(5000)));
    fault(cluster, hub);
    cluster.Run(static_cast<int64_t>(cluster.rng().Below(10'000)));
  }
  cluster.SetTraffic(false);
  cluster.SetLossPercent(0);
  cluster.Run(20'000);
}

// Returns the largest excess over the bill in the end. No hub may count less than the bill meanwhile.
int64_t Settle(Maintenance& cluster) {
  for (int64_t ms = 0; ms < kReceiptFinalAfter.millis(); ms += 100) {
    REQUIRE(cluster.Excess().first >= 0);
    cluster.Run(100);
  }
  return cluster.Excess().second;
}

void RequireBill(const Maintenance::Setup& setup, const Fault& fault) {
  for (uint64_t seed = 1; seed <= Seeds(); ++seed) {
    CAPTURE(seed);
    Maintenance cluster(setup, seed);
    Disturb(cluster, setup.hubs, fault);
    REQUIRE(cluster.Bill() > 0);
    REQUIRE(Settle(cluster) == 0);
  }
}

TEST_CASE("a budget equals the bill after each hub has paused") {
  RequireBill({}, PauseHub);
}

TEST_CASE("a budget equals the bill after each hub has restarted") {
  RequireBill({}, RestartHub);
}

TEST_CASE("a budget equals the bill after each hub was killed") {
  RequireBill({}, KillHub);
}

TEST_CASE("a budget equals the bill after 30 % packet loss") {
  RequireBill({}, LosePackets);
}

TEST_CASE("a budget equals the bill after the only hub was killed") {
  RequireBill({.hubs = 1}, KillHub);
}

TEST_CASE("a budget equals the bill after hubs were killed that never return") {
  RequireBill({}, [](Maintenance& cluster, size_t hub) {
    if (hub < 2) {
      cluster.Kill(hub);
    }
  });
}

TEST_CASE("a budget equals the bill after a hub has paused for longer than its leaves wait for its receipts") {
  RequireBill({}, [](Maintenance& cluster, size_t hub) {
    cluster.Pause(hub, kReceiptFinalAfter.millis() + 10'000);
    cluster.Run(kReceiptFinalAfter.millis() + 10'000);
  });
}

TEST_CASE("a budget equals the bill after any mix of these faults") {
  RequireBill({}, DoAnything);
}

TEST_CASE("a budget that rejects requests during the faults is not below the bill") {
  int64_t rejected = 0;
  for (uint64_t seed = 1; seed <= Seeds(); ++seed) {
    CAPTURE(seed);
    Maintenance cluster({.budget = {quota::Id(1, quota::Window::kMonth), 80 * Maintenance::kEstimate}}, seed);
    Disturb(cluster, 3, DoAnything);
    Settle(cluster);
    rejected += cluster.rejected();
  }
  CHECK(rejected > 0);
}

TEST_CASE("faults around midnight leave no budget below the bill") {
  for (uint64_t seed = 1; seed <= Seeds(); ++seed) {
    CAPTURE(seed);
    const int64_t start_s = quota::Cluster::kUnix + 86'400 - 10 - static_cast<int64_t>(seed % 30);
    Maintenance cluster({.start_s = start_s}, seed);
    Disturb(cluster, 3, DoAnything);
    Settle(cluster);
  }
}

}  // namespace
}  // namespace aurora::remote
