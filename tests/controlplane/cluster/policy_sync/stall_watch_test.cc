#include "controlplane/cluster/policy_sync/stall_watch.h"

#include "tests/support/test.h"

namespace aurora::sync {
namespace {

Instant AtMs(int64_t ms) {
  return Instant::FromMicros(ms * 1000);
}

TEST_CASE("a queue of writes is stalled only while none of them ends") {
  StallWatch watch(Duration::Seconds(300));
  watch.OnWriteBegan(AtMs(1000));
  watch.OnWriteBegan(AtMs(1000));
  watch.OnWriteEnded(AtMs(1200));
  watch.OnWriteBegan(AtMs(1400));
  CHECK(watch.IsHealthy(AtMs(1449)));
  CHECK(watch.IsStalled(AtMs(1450)));
  CHECK(watch.Problem(AtMs(6199)).empty());
  CHECK(watch.Problem(AtMs(6200)).ends_with("enforced from memory"));
}

TEST_CASE("a slow disk is not healthy between two of its writes") {
  StallWatch watch(Duration::Seconds(300));
  watch.OnWriteBegan(AtMs(0));
  watch.OnWriteEnded(AtMs(3000));
  CHECK_FALSE(watch.IsStalled(AtMs(7999)));
  CHECK_FALSE(watch.IsHealthy(AtMs(7999)));
  CHECK(watch.IsHealthy(AtMs(8000)));
}

TEST_CASE("an unenforced revocation stops the node after a second, and only while a hub is healthy") {
  StallWatch watch(Duration::Seconds(300));
  watch.SetUnenforced(AtMs(0), /*unenforced=*/true);
  watch.SetUnenforced(AtMs(500), /*unenforced=*/true);
  CHECK_FALSE(watch.IsHealthy(AtMs(500)));
  CHECK_FALSE(watch.Blocks(AtMs(1000)));

  watch.SetHealthyHub(AtMs(900));
  CHECK_FALSE(watch.Blocks(AtMs(999)));
  CHECK(watch.Blocks(AtMs(1000)));
  CHECK_FALSE(watch.Blocks(AtMs(2900)));

  watch.SetUnenforced(AtMs(1100), /*unenforced=*/false);
  CHECK_FALSE(watch.Blocks(AtMs(1100)));
}

TEST_CASE("a hang with all revocations enforced stops the node only after max_staleness") {
  StallWatch watch(Duration::Seconds(300));
  watch.OnWriteBegan(AtMs(0));
  CHECK_FALSE(watch.Blocks(AtMs(300'000)));
  watch.SetHealthyHub(AtMs(299'000));
  CHECK_FALSE(watch.Blocks(AtMs(299'999)));
  CHECK(watch.Blocks(AtMs(300'000)));
}

}  // namespace
}  // namespace aurora::sync
