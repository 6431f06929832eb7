// The audit log in a real aurora.db, and what Verify says after somebody has changed the file.
#include "controlplane/policy/audit/log.h"

#include <tuple>
#include <utility>

#include "controlplane/policy/audit/chain.h"
#include "controlplane/policy/audit/copies.h"
#include "controlplane/policy/audit/query.h"
#include "controlplane/policy/audit/verify.h"
#include "shared/schema/audit_copies_db.h"
#include "shared/schema/aurora_db.h"
#include "tests/support/table_sizes.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::audit {
namespace {

using aurora::testing::GrownTables;
using aurora::testing::SizesOfTables;
using aurora::testing::TableNames;
using aurora::testing::TableSizes;

absl::StatusOr<std::vector<Entry>> List(sqlite::Database& db, const Filter& filter, size_t limit) {
  return Lister::Open(db)->List(filter, limit);
}

absl::Status Append(Copies& copies, const CopiedLog& log, const std::vector<ChainEntry>& entries) {
  const Continuation next{log, entries};
  return copies.Append({&next, 1});
}

class File {
 public:
  File() : db_(*schema::OpenAuroraForWrite(dir_.Path("aurora.db"))), log_(*Log::Open(&db_)) {}

  // Entry n is made at n seconds.
  void Add(int count) {
    for (int i = 0; i < count; ++i) {
      ++made_;
      Entry entry;
      entry.actor = made_ % 2 == 0 ? "token ci" : "socket uid 0";
      entry.action = "put";
      entry.kind = "Alias";
      entry.id = "a" + std::to_string(made_);
      entry.address = "192.0.2.1";
      entry.after = "{}";
      REQUIRE(log_.Append(entry, made_ * 1000).ok());
    }
  }
  // The numbers and the texts of what is wrong.
  std::string Wrong(const std::vector<Mark>& marks = {}) {
    const auto report = Verify(db_, marks);
    REQUIRE(report.ok());
    std::string out;
    for (const Finding& finding : report->findings) {
      out += std::to_string(finding.seq) + " " + finding.what + "\n";
    }
    return out;
  }
  Mark MarkNow() {
    Mark mark = *Newest(db_);
    mark.remembered_by = "n2";
    return mark;
  }
  void Sql(const std::string& sql) { REQUIRE(db_.Execute(sql).ok()); }
  void Remove(int seq) {
    Sql("DELETE FROM audit_admin WHERE seq = " + std::to_string(seq));
    Sql("DELETE FROM audit_link WHERE seq = " + std::to_string(seq));
  }
  void Reopen() { log_ = *Log::Open(&db_); }

  sqlite::Database& db() { return db_; }
  Log& log() { return log_; }

 private:
  aurora::testing::TempDir dir_;
  sqlite::Database db_;
  Log log_;
  int made_ = 0;
};

TEST_CASE("an untouched log is whole, and stays so when its old entries are pruned") {
  File file;
  CHECK(file.Wrong().empty());
  file.Add(20);
  const Mark old = file.MarkNow();
  CHECK(file.Wrong({old}).empty());
  CHECK(*file.log().Prune(10'000, 21'000) == 9);
  file.Add(3);
  const auto report = Verify(file.db(), {old});
  REQUIRE(report.ok());
  CHECK(report->wrong == 0);
  CHECK(report->first_seq == 10);
  CHECK(report->entries == 15);  // with the one that the prune wrote
  CHECK(*file.log().Prune(15'000, 24'000) == 5);
  CHECK(file.Wrong({old}).empty());
  CHECK(*file.log().Prune(15'000, 25'000) == 0);
}

TEST_CASE("the marks of other nodes are pruned with the entries of their age") {
  File file;
  REQUIRE(Remember(file.db(), {{"gone", "a", 1, "hash", 999, ""}, {"recent", "b", 1, "hash", 1000, ""}}).ok());
  CHECK(*file.log().Prune(1000, 2000) == 0);
  const std::vector<Mark> marks = *Marks(file.db());
  REQUIRE(marks.size() == 1);
  CHECK(marks.front().node_uid == "recent");
}

TEST_CASE("the newest entry is never pruned") {
  File file;
  file.Add(3);
  CHECK(*file.log().Prune(1'000'000, 2'000'000) == 2);
  CHECK(file.Wrong().empty());
  CHECK(List(file.db(), {}, 10)->size() == 2);
}

TEST_CASE("a changed entry is named, whatever was changed") {
  for (const char* const change :
       {"UPDATE audit_admin SET actor = 'somebody' WHERE seq = 5", "UPDATE audit_admin SET at_ms = 1 WHERE seq = 5",
        "UPDATE audit_link SET value_after = '{\"x\":1}' WHERE seq = 5",
        "UPDATE audit_link SET address = '' WHERE seq = 5"}) {
    INFO(change);
    File file;
    file.Add(8);
    file.Sql(change);
    CHECK(file.Wrong() == "5 was changed: it does not have the content that its hash covers\n");
  }
}

TEST_CASE("a removed entry is named") {
  File file;
  file.Add(8);
  file.Remove(5);
  CHECK(file.Wrong() == "5 is missing\n");
  file.Remove(4);
  CHECK(file.Wrong() == "5 is missing, and so are those since 4\n");
  file.Remove(1);
  CHECK(file.Wrong().starts_with("1 and all entries before it are missing, and no prune is logged\n"));
}

TEST_CASE("an end that was cut off is noticed by those who remember it, also when the log goes on") {
  File file;
  file.Add(8);
  const Mark mark = file.MarkNow();
  file.Remove(7);
  file.Remove(8);
  CHECK(file.Wrong().empty());
  CHECK(file.Wrong({mark}) == "8 was truncated: n2 remembers it, but the log ends at 6\n");
  file.Add(1);
  CHECK(file.Wrong({mark}) == "8 is missing: n2 remembers it\n");
}

TEST_CASE("a log whose hashes were all computed anew differs from what others remember") {
  File file;
  file.Add(3);
  const Mark mark = file.MarkNow();
  file.Sql("UPDATE audit_admin SET actor = 'somebody' WHERE seq = 2; DELETE FROM audit_link");
  file.Reopen();
  CHECK(file.Wrong().empty());
  CHECK(file.Wrong({mark}) == "3 was rewritten: n2 remembers another hash\n");
}

TEST_CASE("entries of a program that knows no chain are linked when the log is opened, and marked") {
  File file;
  file.Add(2);
  file.Sql(
      "INSERT INTO audit_admin (at_ms, actor, action, kind, id, detail) VALUES (3000, 'old', 'put', 'Alias', 'x', '')");
  CHECK(file.Wrong() == "3 was added outside the hash chain\n");
  file.Reopen();
  file.Add(1);
  CHECK(file.Wrong().empty());
  CHECK(Get(file.db(), 3)->later);
  CHECK(!Get(file.db(), 4)->later);
}

TEST_CASE("the list is filtered, and sorted by time") {
  File file;
  file.Add(6);
  const auto ids = [&](const Filter& filter, size_t limit = 10) {
    std::string out;
    const auto entries = List(file.db(), filter, limit);
    REQUIRE(entries.ok());
    for (const Entry& entry : *entries) {
      out += entry.id + " ";
    }
    return out;
  };
  CHECK(ids({}) == "a6 a5 a4 a3 a2 a1 ");
  CHECK(ids({}, 2) == "a6 a5 ");
  CHECK(ids({.actor = "CI"}) == "a6 a4 a2 ");
  CHECK(ids({.kind = "alias", .id = "a3"}) == "a3 ");
  CHECK(ids({.kind = "AuthKey"}).empty());
  CHECK(ids({.since_ms = 2000, .until_ms = 4000}) == "a3 a2 ");
  CHECK(ids({.before_ms = 3000, .before_seq = 3}) == "a2 a1 ");
  CHECK(ids({.before_ms = 3000, .before_seq = 0}) == "a2 a1 ");
  CHECK(ids({.seq_below = 3}) == "a2 a1 ");
}

TEST_CASE("a long value is cut between two characters") {
  File file;
  Entry entry;
  for (size_t i = 0; i < kValueMax; ++i) {
    entry.after += "é";
  }
  entry.after.insert(0, "x");
  REQUIRE(file.log().Append(entry, 1000).ok());
  const auto kept = Get(file.db(), 1);
  REQUIRE(kept.ok());
  CHECK(kept->entry.after.size() == kValueMax - 1);
  CHECK(file.Wrong().empty());
}

TEST_CASE("a copy can be listed and verified like the original, also after repeated entries and a prune") {
  const aurora::testing::TempDir dir;
  Copies copies(*schema::OpenAuditCopies(dir.Path("copies.db")));
  File original;
  File other;
  const auto copy = [&](File& from, const std::string& uid, size_t bytes_max) {
    const Excerpt excerpt = *ReadAfter(from.db(), 0, bytes_max);
    REQUIRE(Append(copies, {.uid = uid, .node_id = uid, .heard_ms = uid == "a" ? 2 : 1}, excerpt.entries).ok());
    return excerpt.to_end;
  };
  original.Add(6);
  other.Add(2);
  CHECK_FALSE(copy(original, "a", 200));
  CHECK(copy(original, "a", 1 << 20));
  CHECK(copy(other, "b", 200));  // its last entry fills the excerpt
  CHECK(List(**copies.Select("a"), {}, 100)->size() == 6);
  CHECK(List(**copies.Select("b"), {}, 100)->size() == 2);
  CHECK(Get(**copies.Select("a"), 5)->hash == Get(original.db(), 5)->hash);
  REQUIRE(original.log().Prune(3500, 7000).ok());
  copy(original, "a", 1 << 20);
  const Report report = *Verify(**copies.Select("a"), {original.MarkNow()});
  CHECK(report.wrong == 0);
  CHECK(report.first_seq == 4);
  REQUIRE((*copies.Select("a"))->Execute("UPDATE entry SET actor = 'other' WHERE seq = 5").ok());
  CHECK(Verify(**copies.Select("a"), {})->wrong == 1);
  REQUIRE(copies.Prune(2).ok());
  CHECK(copies.Logs()->size() == 1);
  CHECK(List(**copies.Select("b"), {}, 100)->empty());
}

TEST_CASE("the copies are no larger after a thousand nodes without entries have come and gone than after a hundred") {
  const aurora::testing::TempDir dir;
  Copies copies(*schema::OpenAuditCopies(dir.Path("copies.db")));
  File writer;
  writer.Add(2);
  REQUIRE(Append(copies, {.uid = "writer", .node_id = "writer"}, ReadAfter(writer.db(), 0, 1 << 20)->entries).ok());
  sqlite::Database& db = **copies.Select("writer");
  TableSizes after_hundred;
  for (int64_t i = 1; i <= 1000; ++i) {
    const std::string uid = "spot" + std::to_string(1000 + i);
    REQUIRE(Append(copies, {.uid = uid, .node_id = uid, .heard_ms = i * 10'000, .closed = i % 2 == 0}, {}).ok());
    REQUIRE(copies.Archive(i * 10'000 - 60'000).ok());
    after_hundred = i == 100 ? SizesOfTables(db) : after_hundred;
  }
  CHECK(GrownTables(after_hundred, SizesOfTables(db)).empty());
  CHECK(List(db, {}, 100)->size() == 2);
}

// The tables of a hub after so many nodes have written a thousand entries together, and have left.
std::pair<TableSizes, TableSizes> SizesAfter(int nodes) {
  const aurora::testing::TempDir dir;
  Copies copies(*schema::OpenAuditCopies(dir.Path("copies.db")));
  File hub;
  File writer;
  writer.Add(1000 / nodes);
  std::vector<ChainEntry> entries = ReadAfter(writer.db(), 0, 1 << 20)->entries;
  for (ChainEntry& entry : entries) {
    entry.texts = entries.front().texts;  // so that all entries have one size
  }
  Mark mark = writer.MarkNow();
  REQUIRE(hub.db().Execute("BEGIN").ok());
  for (int64_t i = 1; i <= nodes; ++i) {
    mark.node_uid = mark.node_id = "spot" + std::to_string(1000 + i);
    REQUIRE(Append(copies, {.uid = mark.node_uid, .node_id = mark.node_id, .heard_ms = i}, entries).ok());
    REQUIRE(Remember(hub.db(), {mark}).ok());
    REQUIRE(copies.Archive(i).ok());
    std::vector<Mark> superseded = *Marks(hub.db());
    std::erase_if(superseded, [&copies](const Mark& one) { return !*copies.Supersedes(one); });
    REQUIRE(Forget(hub.db(), superseded).ok());
  }
  CHECK(std::ssize(*copies.Logs()) == nodes);
  return {SizesOfTables(**copies.Select("")), SizesOfTables(hub.db())};
}

TEST_CASE("the entries of a thousand former nodes take no more room than as many entries of a hundred") {
  const auto [copies_of_hundred, own_of_hundred] = SizesAfter(100);
  const auto [copies_of_thousand, own_of_thousand] = SizesAfter(1000);
  CHECK(GrownTables(copies_of_hundred, copies_of_thousand) == TableNames());
  CHECK(GrownTables(own_of_hundred, own_of_thousand) == TableNames());
  CHECK(copies_of_thousand.at("entry").rows == 1000);
}

// A hub that has archived the log "a", with three entries.
struct Archived {
  Archived() {
    writer.Add(3);
    Copy({.uid = "a", .node_id = "n7", .as_of_ms = 4000, .heard_ms = 5000, .closed = true});
    for (int64_t i = 0; i < kFormerLogsMax; ++i) {
      REQUIRE(Append(copies, {.uid = "later" + std::to_string(i), .node_id = "x", .heard_ms = 6000}, {}).ok());
    }
    CHECK(*copies.DigestOfArchived() == 0);
    CHECK_FALSE(copies.MarkOf("a")->has_value());
    REQUIRE(copies.Archive(7000).ok());
  }
  void Copy(const CopiedLog& log) { REQUIRE(Append(copies, log, ReadAfter(writer.db(), 0, 1 << 20)->entries).ok()); }
  auto State() {
    const CopiedLog log = copies.Logs()->front();
    return std::tuple(log.uid, log.node_id, log.last_seq, log.as_of_ms, log.heard_ms, log.closed);
  }

  aurora::testing::TempDir dir;
  Copies copies{*schema::OpenAuditCopies(dir.Path("copies.db"))};
  File writer;
};

TEST_CASE_METHOD(Archived, "an archived log keeps its entries and how it ended, until it is pruned") {
  CHECK(std::ssize(*copies.RecentLogs()) == kFormerLogsMax);
  CHECK(State() == std::tuple("a", "n7", 3, 4000, 5000, true));
  CHECK(copies.LogsAfter("", 2)->front().uid == "a");
  CHECK(copies.LogsAfter("a", 2)->back().uid == "later1");
  CHECK(Verify(**copies.Select("a"), {writer.MarkNow()})->wrong == 0);
  CHECK(*copies.DigestOfArchived() == DigestOf(copies.Logs()->front()));
  Copy({.uid = "a", .node_id = "n7", .as_of_ms = 3500, .heard_ms = 3500});  // an older copy, from another hub
  CHECK(State() == std::tuple("a", "n7", 3, 4000, 5000, true));
  CHECK(*copies.DigestOfArchived() == 0);
  REQUIRE(copies.Archive(7000).ok());
  REQUIRE(copies.Prune(5000).ok());
  CHECK(*copies.DigestOfArchived() != 0);
  REQUIRE(copies.Prune(5001).ok());
  CHECK(*copies.DigestOfArchived() == 0);
  CHECK(List(**copies.Select("a"), {}, 100)->empty());
}

TEST_CASE_METHOD(Archived, "an archived log supersedes only the marks that it confirms") {
  Mark mark = writer.MarkNow();
  mark.node_uid = "a";
  CHECK(*copies.Supersedes(mark));
  CHECK(*copies.Supersedes({"a", "n7", 2, *HashAt(writer.db(), 2), 0, ""}));
  CHECK_FALSE(*copies.Supersedes({"a", "n7", 2, mark.hash, 0, ""}));
  CHECK_FALSE(*copies.Supersedes({"a", "n7", 4, mark.hash, 0, ""}));
  CHECK_FALSE(*copies.Supersedes({"b", "n8", 3, mark.hash, 0, ""}));
  Copy({.uid = "a", .node_id = "n7", .as_of_ms = 8000, .heard_ms = 8000});
  CHECK_FALSE(*copies.Supersedes(mark));
}

TEST_CASE_METHOD(Archived, "a node that returns with a truncated log is noticed although its mark is gone") {
  writer.Remove(3);
  writer.Add(2);
  Copy({.uid = "a", .node_id = "n7", .as_of_ms = 8000, .heard_ms = 8000});
  CHECK(State() == std::tuple("a", "n7", 5, 8000, 8000, false));
  Mark mark = copies.MarkOf("a")->value();
  mark.remembered_by = "n2";
  CHECK(writer.Wrong({mark}) == "3 is missing: n2 remembers it\n");
}

TEST_CASE("the entries of version 1 of the file learn the id of their node") {
  const aurora::testing::TempDir dir;
  File writer;
  writer.Add(2);
  {
    Copies copies(*schema::OpenAuditCopies(dir.Path("copies.db")));
    REQUIRE(Append(copies, {.uid = "a", .node_id = "n7"}, ReadAfter(writer.db(), 0, 1 << 20)->entries).ok());
    std::string to_version_1 = "PRAGMA user_version = 1; ALTER TABLE log DROP archived_seq;";
    for (const char* const column : {"node_id", "as_of_ms", "heard_ms", "closed"}) {
      to_version_1.append("ALTER TABLE entry DROP ").append(column).append(";");
    }
    REQUIRE((*copies.Select("a"))->Execute(to_version_1).ok());
  }
  Copies copies(*schema::OpenAuditCopies(dir.Path("copies.db")));
  CHECK(*(*copies.Select("a"))->QueryInt64("SELECT COUNT(*) FROM entry WHERE node_id = 'n7'") == 2);
  CHECK(Verify(**copies.Select("a"), {writer.MarkNow()})->wrong == 0);
}

}  // namespace
}  // namespace aurora::audit
