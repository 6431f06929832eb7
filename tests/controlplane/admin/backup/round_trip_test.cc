// Records travel from real databases into a backup and back, without a network or a clock.
#include <map>

#include "aurora/v1/limits.pb.h"
#include "controlplane/admin/backup/audit_merge.h"
#include "controlplane/admin/backup/collect.h"
#include "controlplane/admin/backup/restore.h"
#include "controlplane/admin/backup/usage_merge.h"
#include "controlplane/policy/audit/log.h"
#include "shared/schema/audit_copies_db.h"
#include "shared/schema/aurora_db.h"
#include "tests/controlplane/admin/usage/usage_node.h"

namespace aurora::backup {
namespace {

using traffic::kDayMs;
using traffic::kNow;
using traffic::Must;

template <class Message>
Message Parsed(const std::string& bytes) {
  Message message;
  REQUIRE(message.ParseFromString(bytes));
  return message;
}

struct Machine {
  Machine(const std::string& id, std::string node_uid) : usage(id), uid(std::move(node_uid)) {}

  void Audit(int count, const std::string& action) {
    audit::Log log = Must(audit::Log::Open(&policy));
    for (int i = 0; i < count; ++i) {
      REQUIRE(log.Append({.action = action}, kNow).ok());
    }
  }
  // Only its own log, two entries at a time.
  std::string AuditCopies(const v1::AuditCopiesRequest& request) {
    const int64_t after = request.known().empty() ? 0 : request.known().rbegin()->last_seq();
    const audit::Excerpt excerpt = Must(audit::ReadAfter(policy, after, 150));
    v1::AuditCopiesResponse response;
    response.set_more(!excerpt.to_end);
    response.add_logs()->set_node_uid(uid);
    for (const audit::ChainEntry& entry : excerpt.entries) {
      v1::AuditCopyEntry& out = *response.mutable_logs(0)->add_entries();
      out.set_seq(entry.seq);
      out.set_previous(entry.previous);
      out.set_at_ms(entry.at_ms);
      out.set_hash(entry.hash);
      out.mutable_texts()->Add(entry.texts.begin(), entry.texts.end());
    }
    return response.SerializeAsString();
  }
  std::string Respond(const std::string& method, const std::string& question) {
    REQUIRE(question.size() < 1'000'000);
    if (method == "UsageBlocks") {
      usage.Count(kNow);
      return Must(usage.feed().Respond(Parsed<v1::UsageBlocksRequest>(question), kNow + 60'000)).SerializeAsString();
    }
    if (method == "AuditCopies") {
      return AuditCopies(Parsed<v1::AuditCopiesRequest>(question));
    }
    if (method == "LimitTotals") {  // three pages of one row
      auto frame = Parsed<v1::ClaimsFrame>(question);
      v1::TotalsPage& page = *frame.mutable_totals();
      page.add_limit(page.place());
      page.set_place(page.place() + 1);
      page.set_complete(page.place() == 3);
      return frame.SerializeAsString();
    }
    const auto request = Parsed<v1::RestoreRecordsRequest>(question);
    restored_totals += Parsed<v1::ClaimsFrame>(request.totals()).totals().limit_size();
    v1::RestoreRecordsResponse response;
    response.set_added(Must(merge.Merge(request, usage.blocks(), kNow)) +
                       Must(MergeAudit(request, uid, policy, copies, kNow)));
    return response.SerializeAsString();
  }
  int64_t VerifiedCopiedEntries() {
    int64_t entries = 0;
    for (const audit::CopiedLog& log : Must(copies.Logs())) {
      const audit::Report report = Must(audit::Verify(*Must(copies.Select(log.uid)), {}));
      CHECK(report.wrong == 0);
      entries += report.entries;
    }
    return entries;
  }

  traffic::Node usage;
  std::string uid;
  sqlite::Database policy = Must(schema::OpenAuroraForWrite(usage.path("aurora.db")));
  audit::Copies copies{Must(schema::OpenAuditCopies(usage.path("audit_copies.db")))};
  UsageMerge merge;
  int restored_totals = 0;
  int responses_left = INT32_MAX;
};

class Hubs final : public Nodes {
 public:
  explicit Hubs(const std::vector<Machine*>& machines) {
    for (Machine* machine : machines) {
      members_.push_back({machine->usage.id(), true});
      machines_[machine->usage.id()] = machine;
    }
  }
  absl::StatusOr<std::vector<Member>> Members() override { return members_; }
  absl::StatusOr<std::string> Ask(const std::string& node_id, const std::string& method,
                                  const std::string& request) override {
    if (--machines_[node_id]->responses_left < 0) {
      return Unavailable("its stream closed");
    }
    return machines_[node_id]->Respond(method, request);
  }
  absl::Status Pause(Duration /*time*/) override { return absl::OkStatus(); }

 private:
  std::vector<Member> members_;
  std::map<std::string, Machine*> machines_;
};

struct Backup {
  explicit Backup(const std::vector<Machine*>& machines) {
    Hubs hubs(machines);
    REQUIRE(db.Execute("CREATE TABLE backup (key TEXT PRIMARY KEY, value)").ok());
    REQUIRE(WriteRecords(db, {std::bind_front(CollectRecords, std::ref(hubs))}).ok());
    contents = Must(ReadContents(db));
  }
  absl::StatusOr<Added> RestoreOn(const std::vector<Machine*>& machines) {
    Hubs hubs(machines);
    return RestoreRecords(hubs, std::bind_front(ForEachRecord, std::ref(db)));
  }

  aurora::testing::TempDir dir;
  sqlite::Database db = Must(schema::OpenAuroraForWrite(dir.Path("backup")));
  Contents contents;
};

struct Machines {
  Machines() {
    a.usage.Serve({{kNow - kDayMs, 1}, {kNow - 9000, 2}});
    b.usage.Serve({{kNow - 8000, 4}});
    a.usage.Fetch(b.usage, kNow);
    b.usage.Serve({{kNow - 7000, 8}});
    a.Audit(5, "put");
    b.Audit(3, "delete");
  }

  Machine a{"a", "uid-a"};
  Machine b{"b", "uid-b"};
  Machine new_a{"a", "uid-new"};
  Machine c{"c", "uid-c"};
};

TEST_CASE_METHOD(Machines, "every hub gets each request and audit entry once, however often a backup is restored") {
  Backup backup({&a, &b});
  CHECK(backup.contents.lacks.empty());
  CHECK(backup.contents.usage_requests == 4);
  for (const int first : {1, 0}) {
    const Added added = Must(backup.RestoreOn({&new_a, &c}));
    CHECK(added.usage_requests == 4 * first);
    CHECK(added.audit_entries == 8 * first);
    for (Machine* hub : {&new_a, &c}) {
      CHECK(hub->usage.Cost(kNow) == 15);
      CHECK(hub->VerifiedCopiedEntries() == 8);
    }
  }
}

TEST_CASE_METHOD(Machines, "a node that fails during a backup is named, and the copies of the others stand in") {
  b.responses_left = 1;
  Backup backup({&b, &a});
  CHECK(backup.contents.missing_nodes == std::vector<std::string>{"b"});
  CHECK(backup.contents.lacks.back() == "usage totals of b: its stream closed");
  REQUIRE(backup.RestoreOn({&c}).ok());
  CHECK(c.usage.Cost(kNow) == 7);
  CHECK(c.restored_totals == 3);
}

TEST_CASE_METHOD(Machines, "a restore needs one hub, and one that was interrupted can be repeated") {
  Backup backup({&a, &b});
  new_a.responses_left = 1;
  c.responses_left = GENERATE(0, 2, 3, 4);
  CHECK(absl::IsFailedPrecondition(backup.RestoreOn({&new_a, &c}).status()));
  c.responses_left = INT32_MAX;
  REQUIRE(backup.RestoreOn({&new_a, &c}).ok());
  CHECK(c.usage.Cost(kNow) == 15);
  CHECK(c.VerifiedCopiedEntries() == 8);
}

TEST_CASE_METHOD(Machines, "a later backup adds to an earlier one although a node of the same id has served since") {
  Backup earlier({&a});
  a.usage.Serve({{kNow - 6000, 16}});
  Backup later({&a});
  REQUIRE(earlier.RestoreOn({&new_a}).ok());
  new_a.usage.Serve({{kNow - 1000, 32}});
  new_a.usage.Count(kNow);
  CHECK(Must(later.RestoreOn({&new_a})).usage_requests == 1);
  CHECK(Must(earlier.RestoreOn({&new_a})).usage_requests == 0);
  CHECK(new_a.usage.Cost(kNow) == 55);
}

TEST_CASE_METHOD(Machines, "a single node that has changed its id does not count its own backup again") {
  c.usage.Serve({{kNow - kDayMs, 1}, {kNow - 9000, 2}, {kNow - 8000, 4}});
  c.usage.Count(kNow);
  c.usage.Serve({{kNow - 7000, 8}});
  Backup backup({&c});
  REQUIRE(c.usage.blocks().Set("shared", 0).ok());
  c.usage.Restart("renamed");
  c.usage.Serve({{kNow - 6000, 16}});
  c.usage.Count(kNow);
  CHECK(Must(backup.RestoreOn({&c})).usage_requests == 0);
  CHECK(c.usage.Cost(kNow) == 31);
}

TEST_CASE_METHOD(Machines, "two nodes whose day begins in the same microsecond both count") {
  c.usage.Serve({{kNow - 8000, 16}});
  CHECK(Must(Backup({&b, &c}).RestoreOn({&new_a})).usage_requests == 3);
}

TEST_CASE_METHOD(Machines, "a block that is larger than a frame travels in pieces") {
  std::vector<traffic::Served> served;
  for (int i = 0; i < 3000; ++i) {
    served.push_back({.end_ms = kNow - 5000, .path = "/" + std::to_string(i) + std::string(400, 'x')});
  }
  c.usage.Serve(served);
  Backup backup({&c});
  REQUIRE(Must(backup.db.QueryInt64("SELECT MAX(LENGTH(data)) FROM backup_record")) > 1 << 20);
  CHECK(Must(backup.RestoreOn({&new_a})).usage_requests == 3000);
  CHECK(new_a.usage.Cost(kNow) == 3000);
}

TEST_CASE_METHOD(Machines, "an audit log is restored beside another chain of its uid, but not beside itself") {
  Backup backup({&a});
  CHECK(Must(backup.RestoreOn({&a})).audit_entries == 0);
  new_a.uid = a.uid;
  const int written = GENERATE(2, 9);
  new_a.Audit(written, "after the loss");
  REQUIRE(Backup({&new_a}).RestoreOn({&c}).ok());
  for (const int added : {5, 0}) {
    CHECK(Must(backup.RestoreOn({&new_a, &c})).audit_entries == added);
    CHECK(new_a.VerifiedCopiedEntries() == 5);
    CHECK(c.VerifiedCopiedEntries() == 5 + written);
  }
}

TEST_CASE_METHOD(Machines, "a malformed record is found before any is sent") {
  Backup backup({&a});
  const std::string record = GENERATE(as<std::string>(), "1, x'ff'", "2, x'0801'", "3, x'0a01612a00'");
  REQUIRE(backup.db.Execute("INSERT INTO backup_record (kind, data) VALUES (" + record + ")").ok());
  CHECK(absl::IsDataLoss(backup.RestoreOn({&c}).status()));
  CHECK(c.responses_left == INT32_MAX);
}

}  // namespace
}  // namespace aurora::backup
