// fill_log TRAFFIC_DB ROWS: replaces a request log by 29 days of copies of its newest row, as 2000 developers leave
// them: one row in a batch, 200 sessions at a time, and 50 requests in a session. It does not change the schema.
// fill_log TRAFFIC_DB ROWS turns: the same with 62 days of 3000 developers, whose sessions are conversations of 20
// turns. Each uses three models, and so misses the prompt cache twice.
#include <cstdint>
#include <iostream>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "shared/base/status.h"
#include "shared/schema/usage_batch.h"
#include "shared/sqlite/database.h"

namespace aurora {
namespace {

constexpr int64_t kDayUs = 86'400'000'000;

void MakeTurn(int64_t turn, schema::UsageRow& row) {
  row.model = row.requested_model = turn < 16 ? "claude-sonnet" : turn < 18 ? "claude-opus" : "claude-haiku";
  row.latency_us = 100'000;
  row.input_tokens = 50'000 + 1000 * turn;
  row.cached_input_tokens = turn == 0 || turn == 16 || turn == 18 ? 0 : row.input_tokens - 1000;
  row.cache_creation_input_tokens = row.input_tokens - row.cached_input_tokens;
  row.cost_nano_usd = 100 * row.cached_input_tokens + 1250 * row.cache_creation_input_tokens + 5000 * row.output_tokens;
  row.opening_hash = row.system_hash = row.tools_hash = 0x7654'3210;
}

absl::Status InsertCopies(sqlite::Database& db, const schema::UsageRow& real, int64_t count, bool are_turns) {
  const int64_t span_us = (are_turns ? 62 : 29) * kDayUs;
  const int64_t people = are_turns ? 3000 : 2000;
  const int64_t session_rows = are_turns ? 20 : 50;
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement insert, db.Prepare("INSERT INTO usage_batch VALUES (?1, ?1, ?2, 1, ?3)"));
  std::mt19937_64 random(1);
  schema::UsageBatchEncoder batch;
  for (int64_t i = 0; i < count; ++i) {
    const int64_t number = i / (200 * session_rows) * 200 + i % 200;
    const std::string id = absl::StrCat(absl::Hex(random(), absl::kZeroPad16), absl::Hex(random(), absl::kZeroPad16));
    const std::string session = absl::StrCat("00000000-0000-4000-8000-", absl::Dec(number, absl::kZeroPad12));
    const std::string path = absl::StrCat("/engineering/team", number % 40, "/dev", number % people, "@example.com");
    schema::UsageRow row = real;
    row.id = real.id - span_us + i * (span_us / count);
    row.latency_us = 1'000'000 + static_cast<int64_t>(random() % 60'000'000);
    row.request_id = id;
    row.session = session;
    row.user_path = path;
    row.cost_nano_usd = 1'000'000 + number;
    if (are_turns) {
      MakeTurn(i / 200 % session_rows, row);
    }
    row.started_at_us = row.id - row.latency_us;
    batch.Clear();
    batch.Add(row);
    AURORA_RETURN_IF_ERROR(insert.Bind(1, row.id).Bind(2, row.started_at_us).BindBlob(3, batch.Finish()).Run());
  }
  return absl::OkStatus();
}

absl::Status Fill(const char* path, int64_t count, bool are_turns) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, sqlite::Database::Open(path, {}));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement newest, db.Prepare("SELECT data FROM usage_batch ORDER BY last_id DESC"));
  AURORA_RETURN_IF_ERROR(newest.Step().status());
  const std::string blob(newest.Blob(0));
  newest.Reset();
  std::vector<schema::UsageRow> rows;
  AURORA_RETURN_IF_ERROR(schema::DecodeUsageBatch(blob, &rows));
  AURORA_RETURN_IF_ERROR(db.Execute("PRAGMA journal_mode = OFF; BEGIN; DELETE FROM usage_batch"));
  AURORA_RETURN_IF_ERROR(InsertCopies(db, rows.back(), count, are_turns));
  return db.Execute("COMMIT; PRAGMA journal_mode = WAL");
}

}  // namespace
}  // namespace aurora

int main(int argc, char** argv) {
  int64_t count = 0;
  if (argc < 3 || argc > 4 || !absl::SimpleAtoi(argv[2], &count)) {
    std::cerr << "usage: fill_log TRAFFIC_DB ROWS [turns]\n";
    return 2;
  }
  const absl::Status status = aurora::Fill(argv[1], count, /*are_turns=*/argc == 4);
  if (!status.ok()) {
    std::cerr << status << "\n";
  }
  return status.ok() ? 0 : 1;
}
