// Which leaves a hub waits for.
#include "controlplane/cluster/hubs/directory.h"

#include "tests/support/test.h"

namespace aurora::hubs {
namespace {

using LeafState = Directory::State;
const Instant kZero = Instant::FromMicros(1'000'000);
constexpr Duration kTimeout = Duration::Seconds(30);

std::vector<Leaf> One(const std::string& node_id, const std::string& uid = "uid") {
  return {{.uid = uid, .node_id = node_id, .timeout = kTimeout}};
}

std::vector<Leaf> Serving(const std::string& node_id) {
  return {{.uid = "uid", .node_id = node_id, .timeout = kTimeout, .serves_stale = true}};
}

Directory WithFailedLeaf() {
  Directory directory;
  directory.SetAttached(kZero, "a", Serving("leaf"));
  directory.SetAttached(kZero, "a", {});
  directory.Tick(kZero + kTimeout);
  return directory;
}

}  // namespace

TEST_CASE("a leaf has a problem for as long as one of its hubs reports it") {
  std::vector<Leaf> skewed = One("leaf");
  skewed[0].problem = "its clock is off";
  Directory directory;
  directory.SetAttached(kZero, "a", skewed);
  directory.SetAttached(kZero, "b", One("leaf"));
  CHECK(directory.Find("leaf")->leaf.problem == "its clock is off");

  directory.SetAttached(kZero, "a", skewed);
  directory.SetAttached(kZero, "a", {});
  CHECK(directory.Find("leaf")->leaf.problem.empty());
}

TEST_CASE("a leaf is a member until its timeout has passed after it lost its last hub") {
  Directory directory;
  directory.SetAttached(kZero, "a", One("leaf"));
  directory.SetAttached(kZero, "b", One("leaf"));
  directory.SetAttached(kZero, "a", {});
  CHECK(directory.Tick(kZero + kTimeout).empty());
  directory.SetAttached(kZero + kTimeout, "b", {});
  CHECK(directory.Tick(kZero + kTimeout * 2 - Duration::Millis(1)).empty());
  CHECK(directory.Find("leaf")->state == LeafState::kDetached);
  CHECK(directory.Tick(kZero + kTimeout * 2) == std::vector<std::string>{"leaf"});
  CHECK(!directory.Find("leaf")->IsMember());
  directory.OnSeen(kZero + kTimeout * 2, One("leaf")[0]);  // gossip sees it, but it does not serve
  CHECK(!directory.Find("leaf")->IsMember());
  directory.SetAttached(kZero + kTimeout * 3, "c", One("leaf"));
  CHECK(directory.Find("leaf")->IsMember());
}

TEST_CASE("a leaf that only gossip names is waited for") {
  Directory directory;
  directory.OnSeen(kZero, One("leaf")[0]);
  CHECK(directory.Find("leaf")->IsMember());
}

TEST_CASE("a leaf has left only if no hub lists it and the uid is its own") {
  Directory directory;
  directory.SetAttached(kZero, "a", One("leaf"));
  directory.OnLeft(kZero, "leaf", "uid");
  directory.Forget("leaf");
  directory.SetAttached(kZero, "a", {});
  directory.OnLeft(kZero, "leaf", "an earlier uid");
  CHECK(directory.Find("leaf")->IsMember());
  directory.OnLeft(kZero, "leaf", "uid");
  CHECK(directory.Find("leaf")->state == LeafState::kLeft);
}

TEST_CASE("the directory is no larger after a thousand leaves have come and gone than after a hundred") {
  for (const Duration every : {Duration::Seconds(1), Duration::Seconds(10)}) {
    Directory directory;
    size_t after_hundred = 0;
    for (int i = 1; i <= 1000; ++i) {
      const Instant now = kZero + every * i;
      directory.SetAttached(now, "a", One("leaf" + std::to_string(i)));
      if (i % 2 == 0) {
        directory.OnLeft(now, "leaf" + std::to_string(i - 1), "uid");
      }
      directory.Tick(now);
      after_hundred = i == 100 ? directory.entries().size() : after_hundred;
    }
    CHECK(directory.entries().size() == after_hundred);
    CHECK(after_hundred < 100);
  }
}

TEST_CASE("a failed leaf that gossip still reports is not forgotten, and so not waited for again") {
  Directory directory;
  for (Instant now = kZero; now < kZero + kLeafMemory * 2; now = now + Duration::Seconds(1)) {
    directory.OnSeen(now, One("leaf")[0]);
    directory.Tick(now);
    REQUIRE(directory.Find("leaf") != nullptr);
    REQUIRE(directory.Find("leaf")->IsMember() == (now < kZero + kTimeout));
  }
}

TEST_CASE("a failed leaf that serves without a hub is lost until it returns, however long that takes") {
  const Instant much_later = kZero + Duration::Seconds(int64_t{1000} * 86400);
  Directory directory = WithFailedLeaf();
  CHECK(!directory.Find("leaf")->IsMember());
  directory.Tick(much_later);
  CHECK(directory.Lost() == std::vector<LostNode>{{Serving("leaf")[0], kZero}});

  Directory of_new_hub;
  of_new_hub.OnLost(much_later, directory.Lost().front());
  CHECK(of_new_hub.Lost() == directory.Lost());

  directory.SetAttached(much_later, "b", Serving("leaf"));
  CHECK(directory.Lost().empty());
}

TEST_CASE("leaves that shut down do not push a lost one out of the directory, and lost ones are bounded") {
  Directory directory = WithFailedLeaf();
  const Instant now = kZero + kTimeout;
  for (size_t i = 0; i < kGoneMax * 2; ++i) {
    directory.OnSeen(now, Serving("left" + std::to_string(i))[0]);
    directory.OnLeft(now, "left" + std::to_string(i), "uid");
  }
  directory.Tick(now + kTimeout);
  CHECK(directory.Lost().size() == 1);
  for (size_t i = 0; i < kLostMax * 2; ++i) {
    directory.OnLost(now, {Serving("lost" + std::to_string(i))[0], now});
  }
  directory.Tick(now + kTimeout);
  CHECK(directory.Lost().size() == kLostMax);
}

TEST_CASE("a removal ends a loss, but not a later one, nor that of a leaf that gossip sees") {
  const Instant now = kZero + kTimeout;
  Directory directory = WithFailedLeaf();
  directory.OnRemoved(now, "leaf", "uid", kZero - Duration::Seconds(1));
  directory.OnRemoved(now, "leaf", "another uid", now);
  CHECK(directory.Lost().size() == 1);
  directory.OnSeen(now, Serving("leaf")[0]);
  directory.OnRemoved(now, "leaf", "uid", now);
  CHECK(directory.Lost().size() == 1);
  directory.OnRemoved(now + kTimeout, "leaf", "uid", now);
  CHECK(directory.Lost().empty());
}

TEST_CASE("a leaf that has left is lost when gossip sees it run again") {
  Directory directory = WithFailedLeaf();
  directory.OnLeft(kZero + kTimeout, "leaf", "uid");
  directory.OnSeen(kZero + kTimeout * 2, Serving("leaf")[0], true);
  CHECK(directory.Lost().empty());
  directory.OnSeen(kZero + kTimeout * 2, Serving("leaf")[0]);
  CHECK(directory.Lost().size() == 1);
}

TEST_CASE("an outdated list of a hub does not hide that a leaf serves without a hub") {
  Directory directory;
  directory.SetAttached(kZero, "hub", One("leaf"));
  directory.OnSeen(kZero, Serving("leaf")[0]);
  directory.SetAttached(kZero, "hub", {});
  CHECK(directory.Lost().size() == 1);
}

}  // namespace aurora::hubs
