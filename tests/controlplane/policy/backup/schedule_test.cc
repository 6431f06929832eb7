#include "controlplane/policy/backup/schedule.h"

#include "tests/support/test.h"

namespace aurora::backup {
namespace {

constexpr int64_t kMinute = 60'000;
constexpr int64_t kStart = 1'700'000'000'000;
using Paths = std::vector<std::string>;

BackupFile Stored(const std::string& name, int64_t created_ms, const std::string& cluster_id = "c") {
  BackupFile file;
  file.name = file.info.path = name;
  file.info.created_ms = created_ms;
  file.info.cluster_id = cluster_id;
  file.info.node_uid = "u";
  return file;
}

TEST_CASE("the first backup waits a minute, and one that failed is retried after five") {
  Schedule schedule(60 * kMinute);
  CHECK_FALSE(schedule.TakeTurn(kStart, 0));
  CHECK(schedule.TakeTurn(kStart + kMinute, 0));
  CHECK_FALSE(schedule.TakeTurn(kStart + 5 * kMinute, 0));
  CHECK(schedule.TakeTurn(kStart + 6 * kMinute, 0));
  CHECK(schedule.TakeTurn(kStart - 600 * kMinute, kStart));  // the clock was set back
  CHECK_FALSE(Schedule(0).TakeTurn(kStart, 0));
}

TEST_CASE("a restart neither repeats nor postpones a scheduled backup") {
  Schedule schedule(60 * kMinute);
  CHECK_FALSE(schedule.TakeTurn(kStart + 30 * kMinute, kStart));
  CHECK_FALSE(schedule.TakeTurn(kStart + 59 * kMinute, kStart));
  CHECK(schedule.TakeTurn(kStart + 60 * kMinute, kStart));
}

TEST_CASE("retention spares manual backups, those of other clusters, the new one and the last complete one") {
  std::vector<BackupFile> files = {Stored("scheduled-1", 1), Stored("scheduled-2", 2),
                                   Stored("scheduled-3", 3), Stored("scheduled-4", 4),
                                   Stored("manual", 0),      Stored("scheduled-0", 0, "lost")};
  CHECK(ExpiredBackups(files, files[3].info, 2) == Paths{"scheduled-2", "scheduled-1"});
  CHECK(ExpiredBackups(files, files[3].info, 4).empty());
  CHECK(ExpiredBackups(files, files[0].info, 3) == Paths{"scheduled-2"});
  files[2].info.contents.lacks = files[3].info.contents.lacks = {"a node"};
  CHECK(ExpiredBackups(files, files[3].info, 1) == Paths{"scheduled-3", "scheduled-1"});
}

TEST_CASE("a single node with a new disk keeps the backups of the old one") {
  std::vector<BackupFile> files = {Stored("scheduled-1", 1, ""), Stored("scheduled-2", 2, "")};
  CHECK(ExpiredBackups(files, files[1].info, 1) == Paths{"scheduled-1"});
  files[1].info.node_uid = "new";
  CHECK(ExpiredBackups(files, files[1].info, 1).empty());
}

}  // namespace
}  // namespace aurora::backup
