#include "controlplane/policy/backup/records.h"

#include <map>

#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "shared/base/status.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"

namespace aurora::backup {
namespace {

using Description = std::map<std::string, std::string>;

constexpr const char* kRecordsDigest = "records_sha256";

absl::Status ForEachPair(sqlite::Database& db, std::string_view sql,
                         const std::function<absl::Status(std::string_view, std::string_view)>& visit) {
  absl::StatusOr<sqlite::Statement> rows = db.Prepare(sql);
  if (!rows.ok()) {
    return DataLoss(db.path() + ": " + std::string(Std(rows.status().message())));
  }
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, rows->Step());
    if (!more) {
      return absl::OkStatus();
    }
    AURORA_RETURN_IF_ERROR(visit(rows->Text(0), rows->Blob(1)));
  }
}

absl::StatusOr<Description> ReadDescription(sqlite::Database& db) {
  Description description;
  AURORA_RETURN_IF_ERROR(ForEachPair(db, "SELECT key, value FROM backup", [&](auto key, auto value) {
    description.emplace(key, value);
    return absl::OkStatus();
  }));
  return description;
}

// Two keys, so that one damaged byte cannot make a backup pass for an older one.
bool HasRecords(const Description& description) {
  return description.contains(kRecordsDigest) || description.contains("lacks");
}

absl::StatusOr<std::string> DigestOfRecords(sqlite::Database& db) {
  crypto::Sha256 hash;
  const auto add = [&hash](std::string_view key, std::string_view value) {
    if (key != kRecordsDigest) {
      hash.Update(std::to_string(key.size()) + ":" + std::to_string(value.size()) + ":").Update(key).Update(value);
    }
    return absl::OkStatus();
  };
  AURORA_RETURN_IF_ERROR(ForEachPair(db, "SELECT key, value FROM backup ORDER BY rowid", add));
  AURORA_RETURN_IF_ERROR(ForEachPair(db, "SELECT kind, data FROM backup_record ORDER BY id", add));
  const crypto::Digest digest = hash.Finish();
  return crypto::HexLower(std::string(digest.begin(), digest.end()));
}

absl::Status Describe(sqlite::Database& db, const Description& description) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement put, db.Prepare("INSERT INTO backup (key, value) VALUES (?1, ?2)"));
  for (const auto& [key, value] : description) {
    AURORA_RETURN_IF_ERROR(put.BindText(1, key).BindText(2, value).Run());
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status RecordWriter::Insert(RecordKind kind, std::string_view data) {
  AURORA_RETURN_IF_ERROR(check_room_ ? check_room_(data.size()) : absl::OkStatus());
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement put, db_.Prepare("INSERT INTO backup_record (kind, data) VALUES (?1, ?2)"));
  return put.Bind(1, static_cast<int64_t>(kind)).BindBlob(2, data).Run();
}

int64_t RecordWriter::Add(RecordKind kind, std::string_view data) {
  if (status_.ok()) {
    status_ = Insert(kind, data);
  }
  return db_.LastInsertRowid();
}

void RecordWriter::Remove(int64_t id) {
  if (status_.ok()) {
    status_ = db_.Execute("DELETE FROM backup_record WHERE id = " + std::to_string(id));
  }
}

absl::Status WriteRecords(sqlite::Database& db, const RecordSource& source) {
  AURORA_RETURN_IF_ERROR(db.Execute("DROP TABLE IF EXISTS backup_record"));  // aurora.db may once have been a backup
  if (!source.collect) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db));
  AURORA_RETURN_IF_ERROR(
      db.Execute("CREATE TABLE backup_record (id INTEGER PRIMARY KEY, kind INTEGER NOT NULL, data BLOB NOT NULL)"));
  RecordWriter writer(db, source.check_room);
  AURORA_ASSIGN_OR_RETURN(const Contents contents, source.collect(writer));
  AURORA_RETURN_IF_ERROR(writer.status());
  AURORA_RETURN_IF_ERROR(Describe(db, {{"limit_totals", std::to_string(contents.limit_totals)},
                                       {"usage_requests", std::to_string(contents.usage_requests)},
                                       {"audit_entries", std::to_string(contents.audit_entries)},
                                       {"missing_nodes", absl::StrJoin(contents.missing_nodes, "\n")},
                                       {"lacks", absl::StrJoin(contents.lacks, "\n")}}));
  AURORA_ASSIGN_OR_RETURN(const std::string digest, DigestOfRecords(db));
  AURORA_RETURN_IF_ERROR(Describe(db, {{kRecordsDigest, digest}}));
  return std::move(tx).Commit();
}

absl::StatusOr<Contents> ReadContents(sqlite::Database& db) {
  AURORA_ASSIGN_OR_RETURN(Description description, ReadDescription(db));
  Contents contents;
  if (!HasRecords(description)) {
    contents.lacks = {
        "the spent totals of limits and budgets, usage totals and the audit log: an older version made it"};
    return contents;
  }
  if (!absl::SimpleAtoi(description["limit_totals"], &contents.limit_totals) ||
      !absl::SimpleAtoi(description["usage_requests"], &contents.usage_requests) ||
      !absl::SimpleAtoi(description["audit_entries"], &contents.audit_entries)) {
    return DataLoss(db.path() + ": its description is malformed");
  }
  contents.missing_nodes = absl::StrSplit(description["missing_nodes"], '\n', absl::SkipEmpty());
  contents.lacks = absl::StrSplit(description["lacks"], '\n', absl::SkipEmpty());
  return contents;
}

absl::Status VerifyRecords(sqlite::Database& db) {
  AURORA_ASSIGN_OR_RETURN(Description description, ReadDescription(db));
  if (!HasRecords(description)) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(const std::string digest, DigestOfRecords(db));
  return digest == description[kRecordsDigest]
             ? absl::OkStatus()
             : DataLoss(db.path() +
                        ": its spent totals, usage totals or audit entries are not those that were backed up");
}

absl::Status ForEachRecord(sqlite::Database& db, RecordKind kind, const VisitRecord& visit) {
  AURORA_ASSIGN_OR_RETURN(const Description description, ReadDescription(db));
  if (!HasRecords(description)) {
    return absl::OkStatus();
  }
  return ForEachPair(
      db, "SELECT id, data FROM backup_record WHERE kind = " + std::to_string(static_cast<int>(kind)) + " ORDER BY id",
      [&visit](std::string_view, std::string_view data) { return visit(data); });
}

}  // namespace aurora::backup
