#include "controlplane/cluster/node_db/cluster_switch.h"

#include <filesystem>

#include "controlplane/cluster/node_db/unused.h"
#include "shared/rolepage/lock_file.h"
#include "shared/rolepage/switch_file.h"
#include "shared/schema/election_db.h"
#include "shared/schema/traffic_db.h"
#include "tests/controlplane/policy/store/store_fixture.h"

namespace aurora::identity {
namespace {

// The disk of an unused node that has rejected a request, and has begun to switch.
struct SwitchingDisk {
  SwitchingDisk() {
    RenewUnusedMark(path, /*fresh=*/true, 1);
    RecordStart(1);
    REQUIRE(schema::OpenElection(dir.Path("election.db")).ok());
    AddRequest("401, 0");
    REQUIRE(BeginSwitch(path, {"uid", "old", "10.0.0.3:7946"}).ok());
  }

  void RecordStart(uint64_t epoch) const {
    REQUIRE(store::Store(store::testing::Options(dir, epoch)).WaitOpened().state == store::State::kOpen);
  }

  void AddRequest(const std::string& status_and_attempts) const {
    auto db = schema::OpenTrafficForWrite(dir.Path("traffic.db"));
    REQUIRE(db.ok());
    REQUIRE(db->Execute("INSERT INTO usage_row (status, attempts) VALUES (" + status_and_attempts + ")").ok());
  }

  // Returns false if the switch was cancelled.
  bool Complete() const {
    REQUIRE(CompleteSwitch(path, Duration()).ok());
    CHECK(!rolepage::SwitchIsPending(path));

    const bool switched = CompletedSwitch(path).has_value();
    for (const std::string name : {"aurora.db", "election.db", "traffic.db"}) {
      CHECK(std::filesystem::exists(dir.Path(name)) == !switched);
      CHECK(std::filesystem::exists(dir.Path("former-uid/" + name)) == switched);
    }
    return switched;
  }

  aurora::testing::TempDir dir;
  std::string path = dir.Path(".");
};

}  // namespace

TEST_CASE("a switch moves the databases aside, also after an interruption") {
  const std::vector<std::string> order = {"traffic.db", "election.db", "aurora.db"};
  for (size_t moved = 0; moved <= order.size(); ++moved) {
    const SwitchingDisk disk;
    std::filesystem::create_directory(disk.dir.Path("former-uid"));
    for (size_t i = 0; i < moved; ++i) {
      std::filesystem::rename(disk.dir.Path(order[i]), disk.dir.Path("former-uid/" + order[i]));
    }

    CHECK(disk.Complete());
    CHECK(CompletedSwitch(disk.path).value_or(ClusterSwitch()).cluster_id == "old");
  }
}

TEST_CASE("a write after the decision cancels the switch") {
  const SwitchingDisk disk;
  RenewUnusedMark(disk.path, /*fresh=*/false, 2);
  {
    store::Store store(store::testing::Options(disk.dir, 2));
    store.WaitOpened();
    REQUIRE(store::testing::Submit(store, store::testing::Put("alias", "value")).ok());
  }
  REQUIRE(UnusedMarkIsCurrent(disk.path));

  CHECK(!disk.Complete());
  CHECK(!HasUnusedMark(disk.path));
}

TEST_CASE("a request that succeeded or reached a provider cancels the switch") {
  for (const char* request : {"200, 0", "502, 1"}) {
    const SwitchingDisk disk;
    disk.AddRequest(request);
    CHECK(!disk.Complete());
  }
}

TEST_CASE("the members' key does not cancel the switch") {
  const SwitchingDisk disk;
  const std::string insert = "INSERT INTO join_token VALUES ('id', x'', 0, 1, 0, 0, 0)";
  REQUIRE(schema::OpenElection(disk.dir.Path("election.db"))->Execute(insert).ok());
  CHECK(disk.Complete());
}

TEST_CASE("a data plane that keeps running cancels the switch") {
  const SwitchingDisk disk;
  const auto lock = rolepage::LockFile::Acquire(disk.dir.Path("dataplane.lock"));
  REQUIRE(lock.ok());
  CHECK(!disk.Complete());
}

TEST_CASE("the mark outlasts interrupted starts, but not a start of an older version") {
  const SwitchingDisk disk;
  for (const uint64_t epoch : {2U, 3U, 4U}) {
    RenewUnusedMark(disk.path, /*fresh=*/false, epoch);
  }
  disk.RecordStart(4);
  CHECK(UnusedMarkIsCurrent(disk.path));

  disk.RecordStart(5);
  CHECK(!UnusedMarkIsCurrent(disk.path));
  CHECK(!disk.Complete());
}

}  // namespace aurora::identity
