#include "dataplane/telemetry/records/backlog.h"

#include <set>
#include <string>

#include "aurora/v1/erasure.pb.h"
#include "dataplane/base/json/json.h"
#include "dataplane/telemetry/records/format.h"
#include "shared/erasure/log_eraser.h"
#include "shared/schema/aurora_db.h"
#include "shared/schema/traffic_db.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::records {
namespace {

struct Disk {
  Backlog Open(bool content = true) const { return Backlog::Open({dir.path(), "n1", content}).value(); }
  void Sql(const std::string& sql) { REQUIRE(traffic.Execute(sql).ok()); }

  void AddUsage(int64_t first_id, int64_t count, std::string_view user_path = "") {
    schema::UsageBatchEncoder batch;
    schema::UsageRow row;
    row.user_path = user_path;
    for (row.id = first_id; row.id < first_id + count; ++row.id) {
      batch.Add(row);
    }
    sqlite::Statement insert = traffic.Prepare("INSERT INTO usage_batch VALUES (?1, ?2, 0, ?3, ?4)").value();
    REQUIRE(insert.Bind(1, batch.last_id()).Bind(2, first_id).Bind(3, count).BindBlob(4, batch.Finish()).Run().ok());
  }
  void AddText() {
    Sql("INSERT INTO request_text VALUES (NULL, " + std::to_string(++texts) + ", 2, 'r', 'q', 'a', 'k', '/ann')");
  }
  // Replaces the audit log by another chain.
  void SetAudit(int first, int last) {
    std::string sql = "DELETE FROM audit_admin; DELETE FROM audit_link;";
    for (int seq = first; seq <= last; ++seq) {
      sql += "INSERT INTO audit_admin VALUES (" + std::to_string(seq) + ", 1, '', '', '', '', '');";
    }
    sql += "INSERT INTO audit_link SELECT seq, seq - 1, randomblob(32), 0, '', '', '' FROM audit_admin";
    REQUIRE(policy.Execute(sql).ok());
  }
  // Exports one page and returns the number of its records.
  size_t Take(Stream stream) {
    const Page page = backlog.Read(stream).value();
    REQUIRE((page.rows.empty() || backlog.Acknowledge(page).ok()));
    return page.records.size();
  }

  testing::TempDir dir;
  sqlite::Database traffic = schema::OpenTrafficForWrite(dir.Path("traffic.db")).value();
  sqlite::Database policy = schema::OpenAuroraForWrite(dir.Path("aurora.db")).value();
  Backlog backlog = Open();
  int texts = 0;
};

std::string FieldOf(const otlp::LogRecord& record, std::string_view name) {
  dialect::JsonTree tree;
  REQUIRE(tree.Parse(record.body));
  return std::string(tree.root()[name].raw());
}

TEST_CASE("a restart continues behind the last acknowledged page") {
  Disk disk;
  disk.AddUsage(1, 1000);
  disk.AddUsage(2000, 3);
  CHECK(disk.Take(Stream::kUsage) == 1000);
  CHECK(disk.backlog.Read(Stream::kUsage)->oldest_us == 2000);
  disk.backlog = disk.Open();
  CHECK(disk.Take(Stream::kUsage) == 3);
  CHECK(disk.Take(Stream::kUsage) == 0);
}

TEST_CASE("a row that is repriced while it is in flight is sent again with a higher revision") {
  Disk disk;
  disk.AddUsage(1, 1);
  Page sent = disk.backlog.Read(Stream::kUsage).value();
  for (int i = 0; i < 3; ++i) {
    disk.Sql("UPDATE usage_batch SET data = data");
    REQUIRE(disk.backlog.Acknowledge(sent).ok());
    const Page next = disk.backlog.Read(Stream::kRepriced).value();
    REQUIRE(next.records.size() == 1);
    CHECK(next.records[0].uid == sent.records[0].uid);
    CHECK(std::stoll(FieldOf(next.records[0], "revision")) > std::stoll(FieldOf(sent.records[0], "revision")));
    sent = next;
  }
  CHECK(disk.Take(Stream::kRepriced) == 1);
  CHECK(disk.Take(Stream::kRepriced) == 0);
}

TEST_CASE("only unexported records count as expired, and only once") {
  Disk disk;
  disk.AddUsage(1, 8);
  disk.AddUsage(11, 4);
  CHECK(disk.Take(Stream::kUsage) == 12);
  disk.AddUsage(21, 2);
  disk.AddText();
  disk.Sql("UPDATE usage_batch SET data = data WHERE first_id = 11; DELETE FROM usage_batch; DELETE FROM request_text");
  CHECK(disk.backlog.TakeExpired().value() == 4 + 2 + 1);
  CHECK(disk.backlog.TakeExpired().value() == 0);
}

TEST_CASE("a text that reuses the id of a deleted one is exported") {
  Disk disk;
  disk.AddText();
  CHECK(disk.Take(Stream::kContent) == 1);
  disk.Sql("DELETE FROM request_text");
  disk.AddText();
  const Page in_flight = disk.backlog.Read(Stream::kContent).value();
  REQUIRE(in_flight.records.size() == 1);
  disk.Sql("DELETE FROM request_text");
  disk.AddText();
  REQUIRE(disk.backlog.Acknowledge(in_flight).ok());
  CHECK(disk.Take(Stream::kContent) == 1);
}

TEST_CASE("an erased row replaces its record, and an erased text is neither exported nor counted as lost") {
  Disk disk;
  disk.AddUsage(10, 1, "/ann");
  disk.AddText();
  const Page before = disk.backlog.Read(Stream::kUsage).value();
  REQUIRE(disk.backlog.Acknowledge(before).ok());

  v1::Erasure ann;
  ann.set_person("ann");
  ann.set_until_us(99);
  erasure::Selection selection;
  selection.Add(ann);
  erasure::LogEraser eraser(disk.traffic);
  REQUIRE(eraser.Add(selection).ok());
  while (erasure::ReadFinishedIds(disk.traffic).value().empty()) {
    REQUIRE(eraser.Step().ok());
  }

  const Page after = disk.backlog.Read(Stream::kRepriced).value();
  REQUIRE(after.records.size() == 1);
  CHECK(after.records[0].uid == before.records[0].uid);
  CHECK(after.records[0].body.contains(R"x("request_id":"(erased)")x"));
  CHECK(disk.Take(Stream::kContent) == 0);
  disk.Sql("DELETE FROM request_text");
  CHECK(disk.backlog.TakeExpired().value() == 0);
}

TEST_CASE("texts that were logged without the opt-in are never exported") {
  Disk disk;
  disk.backlog = disk.Open(false);
  disk.AddText();
  CHECK(disk.Take(Stream::kContent) == 0);
  disk.backlog = disk.Open(true);
  disk.AddText();
  CHECK(disk.Take(Stream::kContent) == 1);
}

TEST_CASE("a replaced audit log is exported from its start, and pruned entries are counted") {
  Disk disk;
  for (const int last : {3, 5, 2}) {
    disk.SetAudit(1, last);
    CHECK(disk.Take(Stream::kAudit) == static_cast<size_t>(last));
    CHECK(disk.Take(Stream::kAudit) == 0);
  }
  disk.SetAudit(7, 8);
  CHECK(disk.Take(Stream::kAudit) == 2);
  CHECK(disk.backlog.TakeExpired().value() == 4);
}

TEST_CASE("a damaged batch does not hold up those behind it") {
  Disk disk;
  disk.Sql("INSERT INTO usage_batch VALUES (5, 1, 0, 5, x'00')");
  disk.AddUsage(10, 2);
  CHECK(disk.backlog.Read(Stream::kUsage)->damaged == 5);
  CHECK(disk.Take(Stream::kUsage) == 2);
}

TEST_CASE("rows with equal ids differ by node and request, and any bytes give valid JSON") {
  schema::UsageRow row;
  std::set<std::string> ids;
  for (const auto& [node, request] : {std::pair("a", "bc"), {"ab", "c"}, {"a", "c"}}) {
    row.node_id = node;
    row.request_id = request;
    CHECK(ids.insert(RecordOf(row, 0).uid).second);
  }
  row.model = "\xff\"\n\xc3";
  row.started_at_us = 86'400'000'042;
  CHECK(FieldOf(RecordOf(row, 0), "model") == R"("?\"\n?")");
  CHECK(FieldOf(RecordOf(row, 0), "time") == R"("1970-01-02T00:00:00.000042Z")");
}

}  // namespace
}  // namespace aurora::records
