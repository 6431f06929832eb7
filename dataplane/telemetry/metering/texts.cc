#include "dataplane/telemetry/metering/texts.h"

#include "shared/base/status.h"

namespace aurora::metering {
namespace {

constexpr int64_t kDeletedAtOnce = 200;

absl::StatusOr<uint64_t> SizeOfTexts(sqlite::Database& db) {
  AURORA_ASSIGN_OR_RETURN(const int64_t bytes, db.QueryInt64("SELECT COALESCE(SUM(bytes), 0) FROM request_text"));
  return static_cast<uint64_t>(bytes);
}

}  // namespace

absl::Status AddTexts(sqlite::Database& db, const std::deque<model::KeptText>& texts) {
  if (texts.empty()) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement insert,
                          db.Prepare("INSERT INTO request_text (at_us, bytes, request_id, request, answer, "
                                     "auth_key_id, user_path) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)"));
  for (const model::KeptText& text : texts) {
    insert.Bind(1, text.at_us).Bind(2, static_cast<int64_t>(text.request.size() + text.answer.size()));
    insert.BindText(3, text.request_id)
        .BindText(4, text.request)
        .BindText(5, text.answer)
        .BindText(6, text.auth_key_id)
        .BindText(7, text.user_path);
    AURORA_RETURN_IF_ERROR(insert.Run());
  }
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> TrimTexts(sqlite::Database& db, int64_t before_us, uint64_t bytes_max) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement old, db.Prepare("DELETE FROM request_text WHERE id IN (SELECT id FROM "
                                                            "request_text ORDER BY id LIMIT ?2) AND at_us < ?1"));
  do {
    AURORA_RETURN_IF_ERROR(old.Bind(1, before_us).Bind(2, kDeletedAtOnce).Run());
  } while (db.Changes() == kDeletedAtOnce);
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const uint64_t bytes, SizeOfTexts(db));
    if (bytes <= bytes_max) {
      return bytes;
    }
    AURORA_RETURN_IF_ERROR(old.Bind(1, INT64_MAX).Bind(2, kDeletedAtOnce).Run());
  }
}

}  // namespace aurora::metering
