#include "dataplane/server/loop/turns.h"

#include <array>

#include "tests/support/test.h"

namespace aurora::loop {
namespace {

struct Taker final : TurnTaker {
  Duration OnTurn() override { return {}; }
};

constexpr Instant kStart = Instant::FromMicros(1'000'000);

TEST_CASE("requests start at once until the iteration runs long, and then keys take turns") {
  Turns turns;
  std::array<Taker, 5> takers;
  CHECK(turns.Open(kStart));
  const Instant late = kStart + Turns::kSlice;
  CHECK_FALSE(turns.Open(late));
  for (size_t i = 0; i < takers.size(); ++i) {
    CHECK_FALSE(turns.Enter(takers[i], i < 4 ? 1 : 2, false, late));
  }
  Turns::Leave(takers[1]);
  for (const size_t expected : {0U, 4U, 2U, 3U}) {
    CHECK(turns.Next(late) == &takers[expected]);
    CHECK_FALSE(takers[expected].awaits_turn());
  }
  CHECK(turns.Next(late) == nullptr);
  turns.EndIteration();
  CHECK(turns.Open(late));
}

TEST_CASE("after a stall only the large requests of that key wait, in proportion") {
  Turns turns;
  Taker large;
  Taker other;
  turns.Stalled(1, Turns::kStallFree, kStart);
  CHECK(turns.idle());
  turns.Stalled(1, Turns::kStallFree + Duration::Millis(10), kStart);
  CHECK_FALSE(turns.Open(kStart));
  CHECK(turns.Enter(other, 1, false, kStart));
  CHECK(turns.Enter(other, 2, true, kStart));
  CHECK_FALSE(turns.Enter(large, 1, true, kStart));
  CHECK(turns.Next(kStart + Duration::Millis(999)) == nullptr);
  CHECK(turns.Next(kStart + Duration::Seconds(1)) == &large);
}

}  // namespace
}  // namespace aurora::loop
