#include "controlplane/admin/usage/usage_log.h"

#include <algorithm>
#include <utility>

#include "shared/base/status.h"
#include "shared/schema/traffic_db.h"

namespace aurora::traffic {
namespace {

void CountRescue(const schema::UsageRow& row, sums::Sums& sums) {
  const schema::Rescue rescue = schema::RescueOf(row);
  sums.numbers[sums::kRescuedByRetry] = rescue == schema::Rescue::kRetry ? 1 : 0;
  sums.numbers[sums::kRescuedByFallback] = rescue == schema::Rescue::kFallback ? 1 : 0;
  sums.numbers[sums::kRescuedByNode] = rescue == schema::Rescue::kNode ? 1 : 0;
}

// After a failed attempt or a wait in a queue, the time to the first token would not be that of the target.
void CountResponse(const schema::UsageRow& row, sums::Sums& sums) {
  sums.numbers[sums::kTruncated] = row.stopped == schema::kTruncated ? 1 : 0;
  sums.numbers[sums::kRefused] = row.stopped == schema::kRefused ? 1 : 0;
  if (row.stream != 0 && row.attempts == 1 && row.time_to_first_token_us > 0 && row.status < 400) {
    sums.numbers[sums::kTimedStreams] = 1;
    sums.numbers[sums::kFirstTokenMs] = std::max<int64_t>(row.time_to_first_token_us / 1000 - row.queue_ms, 1);
  }
}

}  // namespace

absl::StatusOr<UsageLog> UsageLog::Open(const std::string& path, std::optional<Duration> time_limit) {
  UsageLog log;
  if (absl::IsNotFound(sqlite::FileIdentity::OfPath(path).status())) {
    return log;
  }
  absl::StatusOr<sqlite::Database> db = schema::OpenTrafficForRead(path);
  if (absl::IsUnavailable(db.status())) {  // the data plane is creating it
    return log;
  }
  AURORA_RETURN_IF_ERROR(db.status());
  AURORA_ASSIGN_OR_RETURN(const bool ready, schema::CompleteTrafficTables(*db));
  if (!ready) {
    return log;
  }
  if (time_limit.has_value()) {
    db->SetTimeLimit(*time_limit);
  }
  log.db_ = *std::move(db);
  return log;
}

absl::StatusOr<int64_t> UsageLog::FirstId(sums::Interval within) {
  int64_t first = 0;
  AURORA_RETURN_IF_ERROR(ForEach(within, false, [&first](const schema::UsageRow& row) {
    first = row.id;
    return false;
  }));
  return first;
}

absl::Status UsageLog::ForEach(sums::Interval ids, bool newest_first, schema::UsageVisitor visit,
                               std::string_view text) {
  if (!db_.has_value() || ids.last <= ids.after) {
    return absl::OkStatus();
  }
  return schema::ForEachUsageRow(*db_, {ids.after + 1, ids.last, newest_first}, visit, text);
}

std::string_view TextOfMatches(const sums::Filter& filter, std::string_view session) {
  if (!session.empty()) {
    return session;
  }
  if (!filter.key.empty()) {
    return filter.key;
  }
  if (!filter.tag.empty()) {
    return filter.tag;
  }
  // The root also matches rows without a path, and a reader of several teams has a path on each line.
  const std::string_view path = filter.path;
  if (!path.empty() && path != "/" && !path.contains('\n')) {
    return path;
  }
  // The name may begin with that of the provider, which a row has apart from the model.
  return std::string_view(filter.model).substr(filter.model.rfind('/') + 1);
}

int64_t LengthUs(const schema::UsageRow& row) {
  return row.id - std::clamp<int64_t>(row.started_at_us, 0, row.id);
}

bool IsFailed(const schema::UsageRow& row) {
  return row.status >= 400 || row.outcome != "success";
}

bool IsRejected(const schema::UsageRow& row) {
  return row.outcome == "rejected" || (row.outcome == "rate_limited" && row.attempts == 0);
}

bool IsProviderError(const schema::UsageRow& row, const std::vector<schema::UsageAttempt>& attempts) {
  return !attempts.empty() && attempts.back().provider_failed && IsFailed(row);
}

sums::Cell CellOf(const schema::UsageRow& row) {
  return {
      row.started_at_us / 1'000'000,
      {row.auth_key_id, row.user_path, row.endpoint, row.provider, row.model, row.alias, row.tags, row.credential_id},
      IsFailed(row)};
}

void RowAdder::AddBySession(schema::UsageRow row, std::string_view wanted) {
  if (!row.session.empty() && (wanted.empty() || row.session == wanted)) {
    row.endpoint = row.session;
    Add(row);
  }
}

void RowAdder::AddByAddress(schema::UsageRow row) {
  row.endpoint = row.client_address;
  Add(row);
}

void RowAdder::Add(const schema::UsageRow& row) {
  sums::Cell cell = CellOf(row);
  schema::ReadAttempts(row, &attempts_);
  const bool provider_failed = IsProviderError(row, attempts_);
  if (filter_.Matches(cell)) {
    sums::Sums sums;
    auto& n = sums.numbers;
    n[sums::kRequests] = 1;
    // Attempts that the row does not list count for its last target.
    n[sums::kAttempts] = row.attempts - std::max<int64_t>(std::ssize(attempts_) - 1, 0);
    n[sums::kInputTokens] = row.input_tokens;
    n[sums::kOutputTokens] = row.output_tokens;
    n[sums::kCostNanoUsd] = row.cost_nano_usd;
    n[sums::kCachedInputTokens] = row.cached_input_tokens;
    n[sums::kCacheCreationInputTokens] = row.cache_creation_input_tokens;
    n[sums::kReasoningTokens] = row.reasoning_tokens;
    n[sums::kErrors] = cell.failed ? 1 : 0;
    n[sums::kRejected] = IsRejected(row) ? 1 : 0;
    n[sums::kProviderErrors] = n[sums::kFailedAttempts] = provider_failed ? 1 : 0;
    n[sums::kUnpriced] = schema::IsUnpriced(row) ? 1 : 0;
    if (schema::IsEstimated(row)) {
      n[sums::kEstimated] = 1;
      n[sums::kEstimatedCostNanoUsd] = n[sums::kCostNanoUsd];
    }
    CountRescue(row, sums);
    CountResponse(row, sums);
    sums.SetPromptCacheSavings(row.prompt_cache_savings_nano_usd);
    sums.last_start_s = cell.time_s;
    if (!cell.failed) {
      sums.latencies.Observe(row.latency_us);
    }
    cells_->Add(cell, sums);
  }
  for (size_t i = 0; i + 1 < attempts_.size(); ++i) {
    cell.names[sums::kProvider] = attempts_[i].provider;
    cell.names[sums::kModel] = attempts_[i].model;
    cell.names[sums::kCredential] = attempts_[i].credential_id;
    if (filter_.Matches(cell)) {
      sums::Sums sums;
      sums.numbers[sums::kAttempts] = 1;
      sums.numbers[sums::kFailedAttempts] = attempts_[i].provider_failed ? 1 : 0;
      cells_->Add(cell, sums);
    }
  }
}

}  // namespace aurora::traffic
