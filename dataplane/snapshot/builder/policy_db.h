// PolicyDb: an open aurora.db with the prepared statements of the reader.
// Thread: the reader thread. Errors: those of SQLite; DataLoss for a value with a wrong checksum.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/snapshot/builder/held_revocations.h"
#include "dataplane/snapshot/builder/resolved.h"
#include "shared/base/status.h"
#include "shared/schema/aurora_db.h"
#include "shared/schema/sum.h"
#include "shared/sqlite/database.h"

namespace aurora::snapshot {

class PolicyDb {
 public:
  static absl::StatusOr<std::unique_ptr<PolicyDb>> Open(const std::string& path) {
    // Checked first, because SQLite would create an empty file.
    AURORA_RETURN_IF_ERROR(sqlite::FileIdentity::OfPath(path).status());
    AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenAuroraForRead(path));
    auto file = std::make_unique<PolicyDb>(std::move(db));
    AURORA_ASSIGN_OR_RETURN(
        file->changes_, file->db_.Prepare("SELECT seq, kind, id FROM change WHERE seq > ?1 ORDER BY seq LIMIT 20000"));
    AURORA_ASSIGN_OR_RETURN(file->one_, file->db_.Prepare("SELECT spec FROM resolved WHERE kind = ?1 AND id = ?2"));
    AURORA_ASSIGN_OR_RETURN(file->all_, file->db_.Prepare("SELECT kind, id, spec FROM resolved"));
    AURORA_ASSIGN_OR_RETURN(file->meta_, file->db_.Prepare("SELECT value FROM meta WHERE key = ?1"));
    return file;
  }

  explicit PolicyDb(sqlite::Database db) : db_(std::move(db)) {}

  sqlite::Database& db() { return db_; }

  absl::StatusOr<std::string> NodeUid() {
    sqlite::ResetGuard guard(meta_);
    meta_.BindText(1, schema::kMetaNodeUid);
    AURORA_ASSIGN_OR_RETURN(bool row, meta_.Step());
    return row ? std::string(meta_.Text(0)) : std::string();
  }

  absl::StatusOr<Resolved> LoadAll() {
    sqlite::ResetGuard guard(all_);
    Resolved out;
    while (true) {
      AURORA_ASSIGN_OR_RETURN(bool row, all_.Step());
      if (!row) {
        return out;
      }
      AURORA_ASSIGN_OR_RETURN(const std::string_view spec,
                              schema::WithoutSum(schema::kSpecColumn, all_.Text(0), all_.Text(1), all_.Blob(2)));
      out.Add(all_.Text(0), all_.Text(1), spec);
    }
  }

  // Applies the changes after `seq`. True if there may be more.
  absl::StatusOr<bool> LoadChanges(uint64_t* seq, const HeldRevocations& held, Builder& builder) {
    sqlite::ResetGuard guard(changes_);
    changes_.Bind(1, static_cast<int64_t>(*seq));
    size_t count = 0;
    while (true) {
      AURORA_ASSIGN_OR_RETURN(bool row, changes_.Step());
      if (!row) {
        return count == 20000;
      }
      ++count;
      AURORA_RETURN_IF_ERROR(LoadRow(changes_.Text(1), changes_.Text(2), held, builder));
      *seq = static_cast<uint64_t>(changes_.Int64(0));
    }
  }

  absl::Status LoadRow(std::string_view kind, std::string_view id, const HeldRevocations& held, Builder& builder) {
    sqlite::ResetGuard guard(one_);
    one_.BindText(1, kind).BindText(2, id);
    AURORA_ASSIGN_OR_RETURN(bool there, one_.Step());
    std::optional<std::string_view> spec;
    if (there) {
      AURORA_ASSIGN_OR_RETURN(spec, schema::WithoutSum(schema::kSpecColumn, kind, id, one_.Blob(0)));
    }
    held.Apply(kind, id, spec, builder);
    return absl::OkStatus();
  }

 private:
  sqlite::Database db_;
  sqlite::Statement changes_, one_, all_, meta_;
};

}  // namespace aurora::snapshot
