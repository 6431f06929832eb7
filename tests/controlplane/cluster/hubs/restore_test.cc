// What a leaf remembers and does without a hub.
#include "controlplane/cluster/hubs/restore.h"

#include "controlplane/cluster/hubs/recent.h"
#include "tests/support/test.h"

namespace aurora::hubs {
namespace {

const Instant kBegin = Instant::FromMicros(1'000'000);
constexpr Duration kKeepLost = Duration::Seconds(120);
constexpr Restore::Facts kFit{.serves = true, .sees_most_leaves = true};

// n0 to n2 are hubs.
std::vector<Node> SixNodes() {
  std::vector<Node> nodes(6);
  for (size_t i = 0; i < nodes.size(); ++i) {
    nodes[i].uid = nodes[i].node_id = "n" + std::to_string(i);
    nodes[i].leaf = i >= 3;
    nodes[i].member = nodes[i].serves_stale = true;
  }
  return nodes;
}

}  // namespace

TEST_CASE("the senior leaf restores the hubs after keep_lost, and the next one a turn later") {
  const std::vector<Node> all = SixNodes();
  const auto leaves = std::span(all).last(3);
  Restore restore(kBegin, kKeepLost);
  CHECK(!restore.ShouldPromote(kBegin + kKeepLost - Duration::Millis(1), all[3], leaves, kFit));
  CHECK(restore.ShouldPromote(kBegin + kKeepLost, all[3], leaves, kFit));
  CHECK(!restore.ShouldPromote(kBegin + kKeepLost, all[4], leaves, kFit));
  CHECK(restore.ShouldPromote(kBegin + kKeepLost + kRestoreTurn, all[4], leaves, kFit));
  CHECK(!restore.ShouldPromote(kBegin + kKeepLost, all[3], leaves, {.has_hub = true, .serves = true}));
  CHECK(!restore.ShouldPromote(kBegin + kKeepLost + kRestoreTurn, all[3], leaves, kFit));
}

TEST_CASE("a leaf does not restore the hubs beside a hub, in a minority, without policy or against its settings") {
  std::vector<Node> all = SixNodes();
  const auto leaves = std::span(all).last(3);
  const Instant late = kBegin + kKeepLost * 100;
  Restore restore(kBegin, kKeepLost);
  CHECK(!restore.ShouldPromote(late, all[3], std::span(all).last(4), kFit));
  CHECK(!restore.ShouldPromote(late, all[3], leaves, {.serves = true}));
  CHECK(!restore.ShouldPromote(late, all[3], leaves, {.sees_most_leaves = true, .ordered = true}));
  CHECK(!Restore(kBegin, Duration::Max()).ShouldPromote(late, all[3], leaves, kFit));
  all[3].fixed = true;
  CHECK(!restore.ShouldPromote(late, all[3], leaves, kFit));
  CHECK(restore.ShouldPromote(late, all[3], leaves, {.serves = true, .ordered = true}));
}

TEST_CASE("after the claim has lapsed, leaves take their turns at once, without a majority and beside suspect hubs") {
  std::vector<Node> all = SixNodes();
  constexpr Restore::Facts kLapsed{.serves = true, .claim_lapsed = true};
  Restore restore(kBegin, Duration::Max());
  CHECK(!restore.ShouldPromote(kBegin, all[3], all, kLapsed));

  all[0].suspect = all[1].suspect = all[2].suspect = true;
  CHECK(restore.ShouldPromote(kBegin, all[3], all, kLapsed));
  CHECK(!restore.ShouldPromote(kBegin, all[4], all, kLapsed));
  CHECK(restore.ShouldPromote(kBegin + kRestoreTurn, all[4], all, kLapsed));
  CHECK(!restore.ShouldPromote(kBegin + kRestoreTurn, all[3], all, kFit));
}

TEST_CASE("a leaf whose streams outlive a partition still knows that it is in the minority, also after a restart") {
  const std::vector<Node> all = SixNodes();
  RecentNodes recent;
  recent.Observe(kBegin, all, true);
  recent.Observe(kBegin + Duration::Seconds(35), std::span(all).last(1), true);
  recent.Observe(kBegin + kKeepLost, std::span(all).last(1), false);
  CHECK(!recent.SeesMostLeaves());
  CHECK(recent.Lost().size() == 5);
  RecentNodes restarted;
  restarted.Load(kBegin, recent.All());
  restarted.Observe(kBegin + kKeepLost, std::span(all).last(1), false);
  CHECK(!restarted.SeesMostLeaves());
  CHECK(restarted.Equals(recent.All()));
  restarted.OnLeft("n3", "n3");
  CHECK(!restarted.Equals(recent.All()));
  restarted.OnLeft("n4", "n4");
  CHECK(restarted.SeesMostLeaves());
  CHECK(restarted.Lost().size() == 3);
}

TEST_CASE("a leaf knows a hub from the time it has seen one, also while it has none") {
  const std::vector<Node> all = SixNodes();
  RecentNodes recent;
  CHECK(!recent.KnowsHub());
  recent.Observe(kBegin, all, true);
  recent.Observe(kBegin + kKeepLost, std::span(all).last(3), false);
  CHECK(recent.KnowsHub());
}

}  // namespace aurora::hubs
