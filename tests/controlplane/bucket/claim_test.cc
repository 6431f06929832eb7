#include "controlplane/bucket/archive/claim.h"

#include "tests/support/test.h"

namespace aurora::bucket {
namespace {

using Holder = ClaimWatch::Holder;

v1::BucketClaim ClaimOf(uint64_t term, uint64_t renewals, const char* holder = "other") {
  v1::BucketClaim claim;
  claim.set_term(term);
  claim.set_renewals(renewals);
  claim.set_node_uid(holder);
  return claim;
}

Instant AtSecond(int64_t second) {
  return Instant() + Duration::Seconds(second);
}

}  // namespace

TEST_CASE("a claim lapses after 15 s without a renewal, and after 6 s if gossip has lost its holder") {
  ClaimWatch watch;
  watch.Observe(ClaimOf(1, 4), AtSecond(100));
  watch.Observe(ClaimOf(1, 4), AtSecond(105));
  CHECK_FALSE(watch.MayTake(Holder::kFailed));

  watch.Observe(ClaimOf(1, 4), AtSecond(106));
  CHECK(watch.MayTake(Holder::kFailed));
  watch.Observe(ClaimOf(1, 4), AtSecond(114));
  CHECK_FALSE(watch.MayTake(Holder::kLive));
  CHECK_FALSE(watch.MayTake(Holder::kStranger));

  watch.Observe(ClaimOf(1, 4), AtSecond(115));
  CHECK(watch.MayTake(Holder::kLive));
  CHECK(watch.MayTake(Holder::kStranger));
}

TEST_CASE("a claim counts as renewed only from a change that the node has seen until it lapses") {
  ClaimWatch watch;
  watch.Observe(ClaimOf(1, 4), AtSecond(100));
  CHECK_FALSE(watch.IsRenewed());

  watch.Observe(ClaimOf(1, 5), AtSecond(200));
  CHECK(watch.IsRenewed());
  CHECK_FALSE(watch.MayTake(Holder::kFailed));

  watch.Observe(ClaimOf(1, 5), AtSecond(215));
  CHECK_FALSE(watch.IsRenewed());
}

TEST_CASE("the time in which the store has failed does not count toward a lapsed claim") {
  ClaimWatch watch;
  watch.Observe(ClaimOf(1, 4), AtSecond(100));
  watch.Observe(ClaimOf(1, 4), AtSecond(104));
  watch.NoteUnreadable();
  watch.Observe(ClaimOf(1, 4), AtSecond(130));
  watch.Observe(ClaimOf(1, 4), AtSecond(140));
  CHECK_FALSE(watch.MayTake(Holder::kStranger));

  watch.Observe(ClaimOf(1, 4), AtSecond(141));
  CHECK(watch.MayTake(Holder::kStranger));
  watch.NoteUnwritable();
  watch.Observe(ClaimOf(1, 4), AtSecond(155));
  CHECK_FALSE(watch.MayTake(Holder::kStranger));
}

TEST_CASE("a node takes a released claim, and its own from an earlier run, at once") {
  ClaimWatch watch;
  watch.Observe(ClaimOf(1, 4), AtSecond(100));
  CHECK(watch.MayTake(Holder::kSelf));
  watch.Observe(ClaimOf(1, 5, ""), AtSecond(101));
  CHECK(watch.MayTake(Holder::kFailed));
}

TEST_CASE("an older claim is reported as a rollback, and the next term exceeds all that were seen") {
  ClaimWatch watch;
  CHECK(watch.Observe(ClaimOf(6, 9), AtSecond(100)));
  CHECK(watch.Observe(ClaimOf(7, 0), AtSecond(101)));
  CHECK(watch.Observe(ClaimOf(7, 3), AtSecond(102)));
  CHECK_FALSE(watch.Observe(ClaimOf(7, 2), AtSecond(103)));
  CHECK_FALSE(watch.Observe(ClaimOf(2, 50), AtSecond(104)));
  CHECK(watch.NextTerm() == 8);
}

}  // namespace aurora::bucket
