#include "dataplane/routing/health/latencies.h"

#include "tests/support/test.h"

namespace aurora::health {
namespace {
constexpr Instant kNow = Instant::FromMicros(1'000'000'000);
}

TEST_CASE("models are ranked by the mean of their answers, streams apart from whole answers") {
  Latencies seen;
  for (model::Slot slot = 0; slot < 3; ++slot) {
    seen.Asked(slot, true, kNow);
  }
  CHECK(seen.Rank(0, true, kNow) == Latencies::kUnanswered);
  seen.Answered(0, true, Duration::Millis(200));
  seen.Answered(1, true, Duration::Millis(190));
  seen.Answered(2, true, Duration::Seconds(2));
  CHECK(seen.Rank(0, true, kNow) == seen.Rank(1, true, kNow));
  CHECK(seen.Rank(0, true, kNow) < seen.Rank(2, true, kNow));
  CHECK(seen.Rank(2, true, kNow) < Latencies::kUnanswered);
  CHECK(seen.Rank(2, false, kNow) == 0);
  for (int i = 0; i < 50; ++i) {
    seen.Answered(0, true, Duration::Seconds(8));
  }
  CHECK(seen.Rank(0, true, kNow) > seen.Rank(2, true, kNow));
  CHECK(seen.Mean(0, true) > Duration::Seconds(7));
  CHECK(seen.Mean(0, true) <= Duration::Seconds(8));
}

TEST_CASE("after a while without requests one request finds out anew") {
  Latencies seen;
  seen.Asked(0, false, kNow);
  seen.Answered(0, false, Duration::Seconds(3));
  const Instant later = kNow + Latencies::kForgetAfter + Duration::Micros(1);
  CHECK(seen.Rank(0, false, kNow + Latencies::kForgetAfter) > 0);
  CHECK(seen.Rank(0, false, later) == 0);
  seen.Asked(0, false, later);
  CHECK(seen.Rank(0, false, later) > 0);  // others do not follow it before it is answered
}

TEST_CASE("a model that the catalog does not have is never measured") {
  Latencies seen;
  seen.Asked(model::kNoSlot, false, kNow);
  seen.Answered(model::kNoSlot, false, Duration::Seconds(1));
  CHECK(seen.Rank(model::kNoSlot, false, kNow) == Latencies::kUnanswered);
  CHECK(seen.Mean(model::kNoSlot, false) == Duration());
}

}  // namespace aurora::health
