#include "controlplane/cluster/policy_sync/mark_keeper.h"

#include <array>
#include <filesystem>
#include <fstream>

#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::sync {
namespace {

using rolepage::ReadServingMark;
using rolepage::ServingMark;

MarkKeeper KeeperIn(const testing::TempDir& dir) {
  return {dir.path(), [](const std::function<void()>& work) { work(); }};
}

void ServeAndLeave(const testing::TempDir& dir) {
  MarkKeeper keeper = KeeperIn(dir);
  keeper.Begin(std::array{replication::FeedEpoch{1, 0}});
  keeper.Update(/*allowed=*/true, /*admits=*/true, /*leaf=*/true);
  bool stored = false;
  keeper.Leave([&stored](bool result) { stored = result; });
  REQUIRE(stored);
}

TEST_CASE("a node that left keeps its policy, but may serve alone only after it has rejoined") {
  const testing::TempDir dir;
  ServeAndLeave(dir);
  CHECK_FALSE(std::filesystem::exists(dir.Path("serving")));

  MarkKeeper keeper = KeeperIn(dir);
  CHECK(keeper.Begin(std::array{replication::FeedEpoch{1, 5}, replication::FeedEpoch{2, 5}}));
  keeper.Update(/*allowed=*/true, /*admits=*/true, /*leaf=*/true);
  CHECK(ReadServingMark(dir.path()) == ServingMark{.leaf = true, .epoch = 2, .left = true});

  keeper.OnRejoined();
  keeper.Update(/*allowed=*/true, /*admits=*/true, /*leaf=*/true);
  CHECK(ReadServingMark(dir.path()) == ServingMark{.leaf = true, .epoch = 2, .left = false});
  CHECK_FALSE(std::filesystem::exists(dir.Path("serving.left")));
}

TEST_CASE("a stored mark of a serving node wins over that of an earlier leave") {
  const testing::TempDir dir;
  ServeAndLeave(dir);
  std::ofstream(dir.Path("serving")) << "hub 7\n";
  CHECK(ReadServingMark(dir.path()) == ServingMark{.leaf = false, .epoch = 7, .left = false});
}

TEST_CASE("a node without a mark can leave, and gets none by that") {
  const testing::TempDir dir;
  CHECK(rolepage::MarkAsLeft(dir.path()).ok());
  CHECK_FALSE(ReadServingMark(dir.path()).has_value());
}

}  // namespace
}  // namespace aurora::sync
