#include "dataplane/telemetry/metering/reprice.h"

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "dataplane/telemetry/metering/names.h"
#include "shared/base/status.h"
#include "shared/schema/usage_batch.h"

namespace aurora::metering {
namespace {

// Batches are sorted by the time at which their requests ended. None is expected to have begun longer before that.
constexpr int64_t kLongestUs = int64_t{24} * 3600 * 1'000'000;

// A row from /p/ does not show its route. Of the estimates for a model that the catalog lacks, only that of an agent
// leaves nothing partly priced.
bool MayBeAgent(const schema::UsageRow& row) {
  const bool passed_through = row.endpoint == Name(model::Endpoint::kPassthrough);
  return row.endpoint == Name(model::Endpoint::kInteractions) ||
         (passed_through && row.cost_source == schema::kCostOfEstimate && row.partly_priced == 0);
}

// Only those that choose among the estimates are told apart.
model::Endpoint EndpointOfRow(const schema::UsageRow& row) {
  for (const auto endpoint : {model::Endpoint::kEmbeddings, model::Endpoint::kRerank, model::Endpoint::kOcr}) {
    if (row.endpoint == Name(endpoint)) {
      return endpoint;
    }
  }
  return model::Endpoint::kOther;
}

// True if a row has another cost now.
bool RepriceRows(const RepriceRange& range, const ChargeFunction& charge, std::vector<schema::UsageRow>& rows,
                 Repriced& out, std::vector<RepricedRequest>& changes) {
  const int64_t changed_before = out.changed;
  for (schema::UsageRow& row : rows) {
    if (row.started_at_us < range.since_us || row.started_at_us >= range.until_us ||
        row.cost_source == schema::kCostOfCacheHit) {
      continue;
    }
    if (range.covers && !range.covers(row)) {
      continue;
    }
    if (schema::IsUnreadJob(row)) {
      continue;
    }
    const model::TokenCounts tokens = TokensOf(row);
    const model::Charge now = charge({.provider = row.provider,
                                      .model = row.model,
                                      .began_s = row.started_at_us / 1'000'000,
                                      .failed = row.outcome != Name(model::Outcome::kSuccess),
                                      .tokens = &tokens,
                                      .response_model = row.response_model,
                                      .operation = row.operation,
                                      .may_be_agent = MayBeAgent(row),
                                      .endpoint = EndpointOfRow(row)});
    const auto source = static_cast<int64_t>(now.source);
    if (constexpr auto kClient = static_cast<int64_t>(model::CostSource::kClient);
        row.cost_source == kClient || source == kClient) {
      continue;  // a later change of the provider does not change who has paid
    }
    if (now.source == model::CostSource::kNone && row.cost_source == schema::kCostOfEstimate) {
      continue;  // Its provider was deleted.
    }
    ++out.requests;
    out.before_nano_usd += row.cost_nano_usd;
    out.after_nano_usd += now.nano_usd;
    const int64_t partly = now.partly ? 1 : 0;
    out.changed += row.cost_nano_usd != now.nano_usd || row.cost_source != source || row.partly_priced != partly ||
                   row.prompt_cache_savings_nano_usd != now.prompt_cache_savings_nano_usd;
    if (range.on_change && row.cost_nano_usd != now.nano_usd) {
      changes.push_back({row.auth_key_id, row.user_path, row.provider, row.model, row.started_at_us / 1'000'000,
                         row.cost_nano_usd, now.nano_usd});
    }
    row.partly_priced = partly;
    row.cost_nano_usd = now.nano_usd;
    row.cost_source = source;
    row.prompt_cache_savings_nano_usd = now.prompt_cache_savings_nano_usd;
    out.without_price += schema::IsUnpriced(row) ? 1 : 0;
  }
  return out.changed > changed_before;
}

std::string EncodeRows(const std::vector<schema::UsageRow>& rows) {
  schema::UsageBatchEncoder encoder;
  for (const schema::UsageRow& row : rows) {
    encoder.Add(row);
  }
  return std::string(encoder.Finish());
}

struct StoredBatch {
  int64_t last_id = 0;
  std::string data;
};

// Returns the batches of one transaction, and adds their work to `work`.
absl::StatusOr<std::vector<StoredBatch>> ReadBatchesToReprice(sqlite::Database& db, const RepriceRange& range,
                                                              int64_t after_id, int64_t& work) {
  // A commit rewrites whole pages, and a quiet gateway has a batch for each request.
  constexpr int64_t kWorkPerTransaction = 5000;
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement select,
                          db.Prepare("SELECT last_id, data, row_count FROM usage_batch WHERE last_id > ?1 AND "
                                     "first_id < ?2 ORDER BY last_id"));
  select.Bind(1, std::max(after_id, range.since_us - 1)).Bind(2, range.until_us + kLongestUs);

  std::vector<StoredBatch> batches;
  for (const int64_t end = work + kWorkPerTransaction; work < end;) {
    AURORA_ASSIGN_OR_RETURN(const bool more, select.Step());
    if (!more) {
      break;
    }
    batches.push_back({select.Int64(0), std::string(select.Blob(1))});
    work += kRepriceWorkPerBatch + select.Int64(2);
  }
  return batches;
}

absl::Status RepriceBatches(sqlite::Database& db, std::span<const StoredBatch> batches, const RepriceRange& range,
                            const ChargeFunction& charge, Repriced& out) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement update, db.Prepare("UPDATE usage_batch SET data = ?2 WHERE last_id = ?1"));
  std::vector<schema::UsageRow> rows;
  std::vector<RepricedRequest> changes;  // Their texts point into the batches.
  for (const StoredBatch& batch : batches) {
    AURORA_RETURN_IF_ERROR(schema::DecodeUsageBatch(batch.data, &rows));
    if (RepriceRows(range, charge, rows, out, changes)) {
      const std::string data = EncodeRows(rows);
      AURORA_RETURN_IF_ERROR(update.Bind(1, batch.last_id).BindBlob(2, data).Run());
    }
  }
  AURORA_RETURN_IF_ERROR(std::move(tx).Commit());

  for (const RepricedRequest& change : changes) {
    range.on_change(change);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> RepriceBlob(std::string_view blob, const RepriceRange& range, const ChargeFunction& charge,
                                        Repriced& out) {
  std::vector<schema::UsageRow> rows;
  AURORA_RETURN_IF_ERROR(schema::DecodeUsageBatch(blob, &rows));
  std::vector<RepricedRequest> changes;
  const bool has_changed = RepriceRows(range, charge, rows, out, changes);
  for (const RepricedRequest& change : changes) {
    range.on_change(change);
  }
  return has_changed ? EncodeRows(rows) : "";
}

model::TokenCounts TokensOf(const schema::UsageRow& row) {
  return {.input = row.input_tokens,
          .output = row.output_tokens,
          .cached_input = row.cached_input_tokens,
          .cache_creation_input = row.cache_creation_input_tokens,
          .reasoning = row.reasoning_tokens,
          .cache_creation_1h_input = row.cache_creation_1h_input_tokens,
          .audio_input = row.audio_input_tokens,
          .audio_output = row.audio_output_tokens,
          .charged_nano_usd = row.charged_nano_usd,
          .tier = static_cast<model::ServiceTier>(
              row.service_tier > 0 && row.service_tier < std::ssize(model::kServiceTierNames) ? row.service_tier : 0),
          .us_only = row.us_only != 0,
          .units = {.speech_characters = static_cast<uint32_t>(row.speech_characters),
                    .audio_seconds = static_cast<uint32_t>(row.audio_seconds),
                    .web_searches = static_cast<uint16_t>(row.web_searches),
                    .images = static_cast<uint16_t>(row.images)},
          .image_input = row.image_input_tokens,
          .image_output = row.image_output_tokens,
          .cached_audio_input = row.cached_audio_input_tokens};
}

absl::StatusOr<Repriced> Reprice(sqlite::Database& db, const RepriceRange& range, const ChargeFunction& charge,
                                 const std::function<absl::Status()>& pause) {
  Repriced out;
  int64_t last = range.after;
  for (int64_t work = 0; work < kRepriceWork;) {
    AURORA_ASSIGN_OR_RETURN(const std::vector<StoredBatch> batches, ReadBatchesToReprice(db, range, last, work));
    if (batches.empty()) {
      return out;
    }
    AURORA_RETURN_IF_ERROR(RepriceBatches(db, batches, range, charge, out));
    last = batches.back().last_id;
    AURORA_RETURN_IF_ERROR(pause());
  }
  out.next = last;
  return out;
}

}  // namespace aurora::metering
