#include <filesystem>
#include <fstream>

#include "controlplane/policy/backup/backup_dir.h"
#include "tests/controlplane/policy/store/store_fixture.h"

namespace aurora::backup {
namespace {

absl::StatusOr<Contents> CollectThree(RecordWriter& out) {
  out.Add(RecordKind::kUsage, "first");
  out.Remove(out.Add(RecordKind::kUsage, "replaced"));
  out.Add(RecordKind::kAudit, std::string(20'000, 'a'));
  out.Add(RecordKind::kUsage, "second");
  return Contents{1, 2, 3, {"n2", "n3"}, {"usage of n2, n3"}};
}

struct BackedUp {
  absl::StatusOr<BackupInfo> Make(const RecordSource& source) {
    REQUIRE(policy.WaitOpened().state == store::State::kOpen);
    return CreateBackup(dir.Path("aurora.db"), path, 5, [] { return true; }, source);
  }
  std::string Usage() const {
    std::string all;
    const absl::Status read = BackupRecords(path)(RecordKind::kUsage, [&all](std::string_view data) {
      all.append(data).append(";");
      return absl::OkStatus();
    });
    REQUIRE(read.ok());
    return all;
  }

  aurora::testing::TempDir dir;
  store::Store policy{store::testing::Options(dir, 7)};
  std::string path = dir.Path("a.backup");
};

TEST_CASE_METHOD(BackedUp, "a backup returns its records in order and names the nodes that it lacks") {
  REQUIRE(Make({CollectThree}).ok());
  CHECK(Usage() == "first;second;");
  const Contents contents = PeekBackup(path)->contents;
  CHECK(contents.usage_requests == 2);
  CHECK(contents.missing_nodes == std::vector<std::string>{"n2", "n3"});
  CHECK(contents.lacks == std::vector<std::string>{"usage of n2, n3"});
}

TEST_CASE_METHOD(BackedUp, "a backup with only policy is valid and says what it lacks") {
  REQUIRE(Make({}).ok());
  CHECK(Usage().empty());
  CHECK(VerifyBackup(path)->contents.lacks.at(0).find("usage totals and the audit log") != std::string::npos);
}

TEST_CASE_METHOD(BackedUp, "any change of the records or their description is damage") {
  const std::string change =
      GENERATE(as<std::string>(), "UPDATE backup_record SET data = 'fir5t' WHERE id = 1",
               "UPDATE backup_record SET kind = 1 WHERE id = 1", "DELETE FROM backup_record WHERE id = 2",
               "DROP TABLE backup_record", "UPDATE backup SET value = '' WHERE key = 'lacks'",
               "DELETE FROM backup WHERE key = 'records_sha256'");
  INFO(change);
  REQUIRE(Make({CollectThree}).ok());
  sqlite::Options options;
  options.wal = false;
  REQUIRE(sqlite::Database::Open(path, options)->Execute(change).ok());
  CHECK(absl::IsDataLoss(VerifyBackup(path).status()));
}

TEST_CASE_METHOD(BackedUp, "a backup that is truncated anywhere is damaged") {
  REQUIRE(Make({CollectThree}).ok());
  for (auto size = static_cast<int64_t>(std::filesystem::file_size(path)) - 1; size >= 0; size -= 1023) {
    INFO(size);
    std::filesystem::resize_file(path, static_cast<uint64_t>(size));
    CHECK(absl::IsDataLoss(VerifyBackup(path).status()));
  }
}

TEST_CASE_METHOD(BackedUp, "a backup that runs out of room among its records fails and leaves no file") {
  const auto room = [](uint64_t bytes) {
    return bytes < 100 ? absl::OkStatus() : absl::ResourceExhaustedError("full");
  };
  CHECK(absl::IsResourceExhausted(Make({CollectThree, room}).status()));
  CHECK_FALSE(std::filesystem::exists(path));
  CHECK_FALSE(std::filesystem::exists(path + ".tmp"));
}

TEST_CASE("a backup beside the state leaves the space that usage records need or will grow into") {
  constexpr uint64_t kHuge = uint64_t{1} << 43;
  const aurora::testing::TempDir dir;
  const auto check = [&dir](UsageReserve reserve) {
    return CheckBackupRoom(dir.Path("backups"), dir.Path("aurora.db"), reserve);
  };
  CHECK(absl::IsResourceExhausted(check({kHuge, 0})));
  CHECK(absl::IsResourceExhausted(check({0, kHuge})));
  std::ofstream(dir.Path("traffic.db")) << "x";
  std::filesystem::resize_file(dir.Path("traffic.db"), kHuge);  // a sparse file
  CHECK(check({0, kHuge}).ok());
  CHECK(CheckBackupRoom(dir.Path("backups"), "/proc/aurora.db", {kHuge, kHuge}).ok());  // another file system
}

}  // namespace
}  // namespace aurora::backup
