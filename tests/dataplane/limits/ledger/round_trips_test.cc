#include "dataplane/limits/ledger/round_trips.h"

#include "tests/support/test.h"

namespace aurora::quota {

TEST_CASE("the time for confirmations follows the longest round trip, however long the peer holds its reply") {
  constexpr Life kOwn = 7;
  RoundTrips here;
  RoundTrips there;  // its life began 5 s earlier
  there.Hear(6040, 8, 1, {.life_ms = 1000});
  Head reply{.life_ms = 6940, .heard_life = kOwn};
  here.Hear(1980, kOwn, 2, reply);
  CHECK(here.ConfirmationTime() == Duration());  // a version that sends no echo
  reply.echo_ms = there.EchoFor(1, reply);
  here.Hear(1980, kOwn, 2, reply);
  here.Hear(1980, kOwn, 3, {.life_ms = 50, .heard_life = kOwn, .echo_ms = 1979});
  CHECK(here.ConfirmationTime() == Duration::Millis(4 * 3 * 80));
  here.Hear(60'000, kOwn, 2, {.life_ms = 50, .heard_life = kOwn + 2, .echo_ms = 1});  // of an earlier life
  CHECK(here.ConfirmationTime() == Duration::Millis(4 * 3 * 80));
  here.Hear(60'000, kOwn, 2, reply);
  CHECK(here.ConfirmationTime() == kConfirmationsMax);
  here.Forget(2);
  CHECK(here.ConfirmationTime() == Duration::Millis(4 * 2 * 1));
}

}  // namespace aurora::quota
