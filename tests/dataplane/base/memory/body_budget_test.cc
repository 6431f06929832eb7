#include "dataplane/base/memory/body_budget.h"

#include <deque>
#include <memory>

#include "tests/support/test.h"

namespace aurora::memory {
namespace {

struct Leases {
  Grant Request(uint32_t key, uint64_t bytes) {
    all.emplace_back().Open(budget.get(), key);
    return all.back().Request(bytes, now);
  }
  // What the latest request gets after its wait.
  Grant Wait(uint64_t bytes) { return all.back().Request(bytes, now + BodyLease::kWaitMax); }
  int Fill(uint32_t key) {
    int count = 0;
    while (Request(key, 10) == Grant::kGranted) {
      ++count;
    }
    return count;
  }

  Instant now = Instant::FromMicros(1'000'000);
  std::unique_ptr<BodyBudget> budget = std::make_unique<BodyBudget>(1000);
  std::deque<BodyLease> all;
};

TEST_CASE("a key gets no more than it leaves free, and all comes back") {
  Leases leases;
  CHECK(leases.Fill(1) == 50);
  CHECK(leases.Wait(10) == Grant::kKeyFull);
  CHECK(leases.Fill(2) == 25);
  CHECK(leases.Request(3, 250) == Grant::kGranted);  // a key's only request may take the rest
  CHECK(leases.Request(4, 1) == Grant::kWait);
  CHECK(leases.Wait(1) == Grant::kProcessFull);
  leases.all.clear();
  CHECK(leases.budget->used() == 0);
  CHECK(leases.Request(1, 5000) == Grant::kGranted);  // otherwise it could never be served
}

TEST_CASE("a waiting request gets what another one gives back, and only so many of a key wait") {
  Leases leases;
  leases.Fill(1);
  CHECK(leases.all.back().RetryAt(leases.now) > leases.now);
  leases.all.pop_front();
  CHECK(leases.all.back().Request(10, leases.now) == Grant::kGranted);
  for (int i = 0; i < BodyBudget::kWaitingMax; ++i) {
    REQUIRE(leases.Request(1, 10) == Grant::kWait);
  }
  CHECK(leases.Request(1, 10) == Grant::kKeyFull);
  leases.all.pop_back();
  leases.all.pop_back();
  CHECK(leases.Request(1, 10) == Grant::kWait);
}

TEST_CASE("a request that fills the share can still grow, but leaves room for other keys") {
  Leases leases;
  leases.Fill(1);
  CHECK(leases.all[0].Resize(170) == Grant::kGranted);
  CHECK(leases.all[1].Resize(30) == Grant::kKeyFull);
  CHECK(leases.all[0].Resize(0) == Grant::kGranted);
  CHECK(leases.budget->used() == 490);
  BodyLease heir;
  heir.MoveFrom(leases.all[1]);
  leases.all.clear();
  CHECK(leases.budget->used() == 10);
}

}  // namespace
}  // namespace aurora::memory
