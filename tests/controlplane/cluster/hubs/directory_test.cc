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

}  // namespace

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

}  // namespace aurora::hubs
