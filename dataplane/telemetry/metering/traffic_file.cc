#include "dataplane/telemetry/metering/traffic_file.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <system_error>

#include <sys/statvfs.h>

#include "dataplane/base/types/decider.h"
#include "dataplane/telemetry/metering/names.h"
#include "shared/base/status.h"
#include "shared/config/openid/network.h"
#include "shared/erasure/rows.h"
#include "shared/schema/traffic_db.h"
#include "shared/schema/usage_findings.h"
#include "shared/schema/usage_runs.h"

namespace aurora::metering {
namespace {

std::string FindingsText(const model::Findings& findings) {
  std::string text;
  for (size_t i = 0; i < findings.size(); ++i) {
    const model::Finding finding = findings[i];
    const std::string_view effect = model::kEffectNames[static_cast<size_t>(finding.effect)];
    schema::AppendFinding({finding.guardrail, finding.rule, effect, finding.monitored, finding.Position()}, text);
  }
  return text;
}

}  // namespace

absl::StatusOr<std::unique_ptr<TrafficFile>> TrafficFile::Open(const std::string& path,
                                                                std::function<void()> pause) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenTrafficForWrite(path));
  auto file = std::make_unique<TrafficFile>(std::move(db));
  sqlite::Database& d = file->db_;
  file->pause_ = std::move(pause);
  AURORA_ASSIGN_OR_RETURN(
      file->insert_, d.Prepare("INSERT INTO usage_batch (last_id, first_id, newest_start_us, row_count, data) "
                               "VALUES (?1, ?2, ?3, ?4, ?5)"));
  AURORA_ASSIGN_OR_RETURN(file->last_id_,
                          d.QueryInt64("SELECT max((SELECT coalesce(max(last_id), 0) FROM usage_batch), "
                                       "(SELECT coalesce(max(id), 0) FROM usage_row))"));
  AURORA_ASSIGN_OR_RETURN(file->delete_list_,
                          d.Prepare("DELETE FROM discovered_model WHERE provider = ?1"));
  AURORA_ASSIGN_OR_RETURN(
      file->insert_list_,
      d.Prepare("INSERT OR REPLACE INTO discovered_model (provider, model, fetched_at_ms) "
                "VALUES (?1, ?2, ?3)"));
  AURORA_ASSIGN_OR_RETURN(
      file->delete_before_,
      d.Prepare("DELETE FROM usage_row WHERE id IN (SELECT id FROM (SELECT id, started_at_us FROM usage_row "
                "ORDER BY id LIMIT ?2) WHERE started_at_us < ?1)"));
  AURORA_ASSIGN_OR_RETURN(
      file->delete_audit_,
      d.Prepare("DELETE FROM request_audit WHERE id IN (SELECT id FROM request_audit "
                "WHERE started_at_us < ?1 ORDER BY started_at_us LIMIT ?2)"));
  AURORA_ASSIGN_OR_RETURN(
      file->delete_oldest_,
      d.Prepare("DELETE FROM usage_row WHERE id IN (SELECT id FROM usage_row ORDER BY id LIMIT ?1)"));
  AURORA_ASSIGN_OR_RETURN(file->oldest_batches_,
                          d.Prepare("SELECT last_id, newest_start_us, row_count FROM usage_batch "
                                    "ORDER BY last_id LIMIT ?1"));
  AURORA_ASSIGN_OR_RETURN(file->delete_batch_, d.Prepare("DELETE FROM usage_batch WHERE last_id = ?1"));
  AURORA_ASSIGN_OR_RETURN(
      file->add_counter_,
      d.Prepare("INSERT INTO counter (name, value) VALUES (?1, ?2) "
                "ON CONFLICT (name) DO UPDATE SET value = value + excluded.value"));
  AURORA_ASSIGN_OR_RETURN(file->insert_error_,
                          d.Prepare("INSERT OR REPLACE INTO discovery_error (provider, error) VALUES (?1, ?2)"));
  AURORA_ASSIGN_OR_RETURN(
      file->insert_event_,
      d.Prepare("INSERT INTO request_audit (id, started_at_us, request_id, event, detail) "
                "SELECT max(?1, coalesce(max(id), 0) + 1), ?1, '', ?2, ?3 FROM request_audit"));
  AURORA_RETURN_IF_ERROR(file->eraser_.Load());
  return file;
}

absl::Status TrafficFile::Add(const UsageRing& ring, size_t count, std::string_view node_id) {
  std::vector<const ClientUsage*> records(count);
  for (size_t i = 0; i < count; ++i) {
    records[i] = &ring.At(i);
  }
  return Add(records, node_id);
}

absl::Status TrafficFile::Add(std::span<const ClientUsage* const> records, std::string_view node_id) {
  std::string findings;
  std::string decider;
  std::string tags;
  std::string secrets;
  for (size_t i = 0; i < records.size(); ++i) {
    const ClientUsage& r = *records[i];
    if ((i + 1) % kRowsPerPause == 0 && pause_) {
      pause_();
    }
    if (!r.metered) {
      continue;
    }
    if (!run_begun_ && batch_.count() == 0) [[unlikely]] {
      last_id_ = schema::IdBeforeUsageRun(last_id_, r.ended_unix_us());
    }
    last_id_ = std::max(last_id_ + 1, r.ended_unix_us());
    if (batch_.count() >= kBatchRows ||
        (batch_.count() > 0 && last_id_ - batch_.first_id() > kBatchSpan.micros())) {
      AURORA_RETURN_IF_ERROR(Flush());
    }
    schema::UsageRow row;
    row.id = last_id_;
    row.started_at_us = r.started_unix_us;
    row.latency_us = r.latency_us;
    row.request_id = r.request_id.view();
    row.auth_key_id = r.auth_key_id.view();
    row.user_path = r.user_path.view();
    row.endpoint = Name(r.endpoint);
    row.provider = r.provider.view();
    row.model = r.model.view();
    row.outcome = Name(r.outcome);
    row.node_id = node_id;
    row.status = r.status;
    row.stream = r.stream ? 1 : 0;
    row.input_tokens = r.tokens.input;
    row.output_tokens = r.tokens.output;
    row.cached_input_tokens = r.tokens.cached_input;
    row.cache_creation_input_tokens = r.tokens.cache_creation_input;
    row.reasoning_tokens = r.tokens.reasoning;
    row.time_to_first_token_us = r.time_to_first_token_us;
    row.term = static_cast<int64_t>(r.term);
    row.attempts = r.attempts;
    row.cost_nano_usd = r.cost_nano_usd;
    row.upstream_request_id = r.upstream_request_id.view();
    row.tokens_unread = r.unread ? 1 : 0;
    row.cache_creation_1h_input_tokens = r.tokens.cache_creation_1h_input;
    row.audio_input_tokens = r.tokens.audio_input;
    row.cached_audio_input_tokens = r.tokens.cached_audio_input;
    row.audio_output_tokens = r.tokens.audio_output;
    row.image_input_tokens = r.tokens.image_input;
    row.image_output_tokens = r.tokens.image_output;
    row.web_searches = r.tokens.units.web_searches;
    row.images = r.tokens.units.images;
    row.speech_characters = r.tokens.units.speech_characters;
    row.audio_seconds = r.tokens.units.audio_seconds;
    row.partly_priced = r.partly_priced ? 1 : 0;
    row.operation = r.operation.view();
    row.charged_nano_usd = r.tokens.charged_nano_usd;
    row.us_only = r.tokens.us_only ? 1 : 0;
    row.service_tier = static_cast<int64_t>(r.tokens.tier);
    row.cost_source =
        r.cached == model::Cached::kHit ? schema::kCostOfCacheHit : static_cast<int64_t>(r.cost_source);
    std::string guardrails;
    if (r.guarded != model::Guarded::kNot) [[unlikely]] {
      guardrails = model::kGuardedNames[static_cast<size_t>(r.guarded)];
      guardrails += r.guardrail.empty() ? "" : " by " + std::string(r.guardrail.view());
    }
    row.guardrails = guardrails;
    row.error = r.error.view();
    row.alias = r.alias();
    row.requested_model = r.requested_model.view();
    if (r.failed()) [[unlikely]] {
      decider = model::DeciderOf(r).ToString();
      row.decided_by = decider;
      row.error_code = r.error_code.view();
      row.skipped_targets = r.skipped_targets.view();
    }
    row.earlier_attempts = r.earlier_attempts.view();
    row.media = r.media;
    row.rescue = static_cast<int64_t>(r.rescue);
    row.response_model = r.response_model.view();
    row.omitted_headers = r.omitted_headers.view();
    row.client_program = r.client_program.view();
    row.server = r.server.view();
    row.opening_hash = r.prompt.opening;
    row.system_hash = r.prompt.system;
    row.tools_hash = r.prompt.tools;
    row.cache_diagnosis = r.cache_diagnosis.view();
    row.stopped = static_cast<int64_t>(r.stopped);
    row.queue_ms = r.queue_ms;
    row.queue_cause = model::kQueueCauseNames[static_cast<size_t>(r.queue_cause)];
    row.session = r.session.view();
    row.credential_id = r.credential_id;
    row.prompt_cache_savings_nano_usd = r.prompt_cache_savings_nano_usd;
    if (!r.findings.empty()) [[unlikely]] {
      findings = FindingsText(r.findings);
      row.findings = findings;
    }
    if (r.secrets != nullptr) [[unlikely]] {
      secrets = secret_bounds_.Apply(r);
      row.secrets = secrets;
    }
    if (!r.tags.empty()) {
      tags = tag_bounds_.Apply(row.auth_key_id, r.tags, row.id);
      row.tags = tags;
    }
    if (r.client_address != client_) {
      client_ = r.client_address;
      client_text_ = config::AddressText(client_);
    }
    row.client_address = client_text_;
    AddRow(row);
  }
  return absl::OkStatus();
}

// A request may have been running while its person was erased.
void TrafficFile::AddRow(const schema::UsageRow& row) {
  if (eraser_.all().ErasesRow(row)) [[unlikely]] {
    std::string request_id;
    batch_.Add(erasure::Erased(row, request_id));
    return;
  }
  batch_.Add(row);
}

absl::Status TrafficFile::Flush() {
  if (batch_.count() == 0) {
    return absl::OkStatus();
  }
  if (!run_begun_) {
    AURORA_RETURN_IF_ERROR(schema::BeginUsageRun(db_, batch_.first_id()));
    run_begun_ = true;
  }
  const sqlite::ResetGuard guard(insert_);
  insert_.Bind(1, batch_.last_id()).Bind(2, batch_.first_id()).Bind(3, batch_.newest_start_us());
  insert_.Bind(4, static_cast<int64_t>(batch_.count())).BindBlob(5, batch_.Finish());
  const absl::Status status = insert_.Run();
  batch_.Clear();
  return status;
}

absl::Status TrafficFile::AddToCounter(std::string_view name, uint64_t n) {
  sqlite::ResetGuard guard(add_counter_);
  add_counter_.BindText(1, name).Bind(2, static_cast<int64_t>(n));
  return add_counter_.Run();
}

absl::Status TrafficFile::ReplaceDiscovered(std::string_view provider,
                                            const std::vector<std::string>& models,
                                            int64_t now_ms) {
  delete_list_.BindText(1, provider);
  AURORA_RETURN_IF_ERROR(delete_list_.Run());
  for (const std::string& model : models) {
    insert_list_.BindText(1, provider).BindText(2, model).Bind(3, now_ms);
    AURORA_RETURN_IF_ERROR(insert_list_.Run());
  }
  return absl::OkStatus();
}

absl::Status TrafficFile::ReplaceRetirements(std::string_view provider,
                                             const std::vector<ListedRetirement>& retirements) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement remove, db_.Prepare("DELETE FROM listed_retirement WHERE provider = ?1"));
  AURORA_RETURN_IF_ERROR(remove.BindText(1, provider).Run());
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement insert,
                          db_.Prepare("INSERT INTO listed_retirement VALUES (?1, ?2, ?3, ?4)"));
  for (const ListedRetirement& one : retirements) {
    insert.BindText(1, provider).BindText(2, one.model).Bind(3, one.retires_s).BindText(4, one.successor);
    AURORA_RETURN_IF_ERROR(insert.Run());
  }
  return absl::OkStatus();
}

absl::Status TrafficFile::ReplaceListErrors(const std::vector<ListError>& errors) {
  AURORA_RETURN_IF_ERROR(db_.Execute("DELETE FROM discovery_error"));
  for (const ListError& e : errors) {
    AURORA_RETURN_IF_ERROR(insert_error_.BindText(1, e.provider).BindText(2, e.error).Run());
  }
  return absl::OkStatus();
}

absl::Status TrafficFile::ReplaceUnpriced(const std::vector<ProviderModel>& models) {
  AURORA_RETURN_IF_ERROR(db_.Execute("DELETE FROM unpriced_model"));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement insert, db_.Prepare("INSERT INTO unpriced_model VALUES (?1, ?2)"));
  for (const auto& [provider, model] : models) {
    AURORA_RETURN_IF_ERROR(insert.BindText(1, provider).BindText(2, model).Run());
  }
  return absl::OkStatus();
}

absl::Status TrafficFile::AddEvent(const DataPlaneEvent& event) {
  const std::string kind = event.severity + " " + event.type;
  return insert_event_.Bind(1, event.at_us).BindText(2, kind).BindText(3, event.text).Run();
}

absl::StatusOr<int64_t> TrafficFile::DeleteBefore(int64_t started_at_us, int64_t limit) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  delete_before_.Bind(1, started_at_us).Bind(2, limit);
  AURORA_RETURN_IF_ERROR(delete_before_.Run());
  int64_t deleted = db_.Changes();
  delete_audit_.Bind(1, started_at_us).Bind(2, limit);
  AURORA_RETURN_IF_ERROR(delete_audit_.Run());
  deleted += db_.Changes();
  AURORA_ASSIGN_OR_RETURN(const int64_t packed, DeleteBatches(started_at_us, limit));
  AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
  return deleted + packed;
}

absl::StatusOr<int64_t> TrafficFile::DeleteOldest(int64_t limit) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  delete_oldest_.Bind(1, limit);
  AURORA_RETURN_IF_ERROR(delete_oldest_.Run());
  int64_t deleted = db_.Changes();
  if (deleted == 0) {
    AURORA_ASSIGN_OR_RETURN(deleted, DeleteBatches(INT64_MAX, limit));
  }
  AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
  return deleted;
}

// Looks at the `limit` oldest batches and deletes those that began before the given time, until about `limit` rows are
// deleted. Returns the number of rows.
absl::StatusOr<int64_t> TrafficFile::DeleteBatches(int64_t started_at_us, int64_t limit) {
  std::vector<int64_t> gone;
  int64_t rows = 0;
  {
    const sqlite::ResetGuard guard(oldest_batches_);
    oldest_batches_.Bind(1, limit);
    while (rows < limit) {
      AURORA_ASSIGN_OR_RETURN(const bool more, oldest_batches_.Step());
      if (!more) {
        break;
      }
      if (oldest_batches_.Int64(1) < started_at_us) {
        gone.push_back(oldest_batches_.Int64(0));
        rows += oldest_batches_.Int64(2);
      }
    }
  }
  for (const int64_t last_id : gone) {
    delete_batch_.Bind(1, last_id);
    AURORA_RETURN_IF_ERROR(delete_batch_.Run());
  }
  return rows;
}

absl::StatusOr<uint64_t> TrafficFile::UsedBytes() {
  AURORA_ASSIGN_OR_RETURN(int64_t pages, db_.QueryInt64("PRAGMA page_count"));
  AURORA_ASSIGN_OR_RETURN(int64_t unused, db_.QueryInt64("PRAGMA freelist_count"));
  AURORA_ASSIGN_OR_RETURN(int64_t size, db_.QueryInt64("PRAGMA page_size"));
  return static_cast<uint64_t>((pages - unused) * size);
}

absl::Status TrafficFile::Vacuum(int64_t pages) {
  return db_.Execute("PRAGMA incremental_vacuum(" + std::to_string(pages) + ")");
}

absl::StatusOr<uint64_t> FreeBytes(const std::string& path) {
  const std::filesystem::path parent = std::filesystem::path(path).parent_path();
  const std::string directory = parent.empty() ? "." : parent.string();
  struct statvfs stats = {};
  if (::statvfs(directory.c_str(), &stats) != 0) {
    return Unavailable(directory + ": " + std::generic_category().message(errno));
  }
  return uint64_t{stats.f_bavail} * uint64_t{stats.f_frsize};
}

}  // namespace aurora::metering
