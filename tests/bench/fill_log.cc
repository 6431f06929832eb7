// fill_log TRAFFIC_DB ROWS: replaces a request log by 29 days of copies of its newest row, as 2000 developers leave
// them: one row in a batch, 200 sessions at a time, and 50 requests in a session. It does not change the schema.
// fill_log TRAFFIC_DB ROWS turns: the same with 62 days of 3000 developers, whose sessions are conversations of 20
// turns. Each uses three models, and so misses the prompt cache twice.
// fill_log TRAFFIC_DB ROWS callers: the first form with copies of all its rows, whose callers are the lines of stdin.
// A line has the id of a key and a user path.
#include <cstdint>
#include <deque>
#include <iostream>
#include <random>
#include <span>
#include <string>
#include <string_view>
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

struct Caller {
  std::string key;
  std::string path;
};

std::vector<Caller> ReadCallers() {
  std::vector<Caller> callers;
  for (Caller caller; std::cin >> caller.key >> caller.path;) {
    callers.push_back(caller);
  }
  return callers;
}

absl::Status InsertCopies(sqlite::Database& db, std::span<const schema::UsageRow> real, int64_t count,
                          std::string_view form) {
  const bool are_turns = form == "turns";
  const std::vector<Caller> callers = form == "callers" ? ReadCallers() : std::vector<Caller>();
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
    schema::UsageRow row = callers.empty() ? real.back() : real[random() % real.size()];
    row.id = real.back().id - span_us + i * (span_us / count);
    row.latency_us = 1'000'000 + static_cast<int64_t>(random() % 60'000'000);
    row.request_id = id;
    row.session = session;
    row.user_path = path;
    row.cost_nano_usd = 1'000'000 + number;
    if (!callers.empty()) {
      const Caller& caller = callers[static_cast<size_t>(number) % callers.size()];
      row.auth_key_id = caller.key;
      row.user_path = caller.path;
    }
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

absl::Status Fill(const char* path, int64_t count, std::string_view form) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, sqlite::Database::Open(path, {}));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement batches, db.Prepare("SELECT data FROM usage_batch ORDER BY last_id"));
  std::deque<std::string> blobs;  // The texts of the rows point into them.
  std::vector<schema::UsageRow> rows;
  while (batches.Step().value_or(false)) {
    std::vector<schema::UsageRow> batch;
    AURORA_RETURN_IF_ERROR(schema::DecodeUsageBatch(blobs.emplace_back(batches.Blob(0)), &batch));
    rows.insert(rows.end(), batch.begin(), batch.end());
  }
  if (rows.empty()) {
    return absl::FailedPreconditionError("the log has no row to copy");
  }

  AURORA_RETURN_IF_ERROR(db.Execute("PRAGMA journal_mode = OFF; BEGIN; DELETE FROM usage_batch"));
  AURORA_RETURN_IF_ERROR(InsertCopies(db, rows, count, form));
  return db.Execute("COMMIT; PRAGMA journal_mode = WAL");
}

}  // namespace
}  // namespace aurora

int main(int argc, char** argv) {
  int64_t count = 0;
  if (argc < 3 || argc > 4 || !absl::SimpleAtoi(argv[2], &count)) {
    std::cerr << "usage: fill_log TRAFFIC_DB ROWS [turns|callers]\n";
    return 2;
  }
  const absl::Status status = aurora::Fill(argv[1], count, argc == 4 ? argv[3] : "");
  if (!status.ok()) {
    std::cerr << status << "\n";
  }
  return status.ok() ? 0 : 1;
}
