#include "controlplane/admin/usage/usage_queries.h"

#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <iterator>
#include <map>
#include <span>

#include "shared/base/status.h"
#include "shared/schema/traffic_db.h"

namespace aurora::traffic {
namespace {

constexpr Duration kAnswerWithin = Duration::Seconds(5);
constexpr int64_t kDayMs = 86'400'000;
constexpr std::string_view kFailed = "(status >= 400 OR outcome <> 'success')";
constexpr std::string_view kTokens =
    "COALESCE(SUM(input_tokens),0), "
    "COALESCE(SUM(output_tokens),0), COALESCE(SUM(cached_input_tokens),0), "
    "COALESCE(SUM(cache_creation_input_tokens),0), COALESCE(SUM(reasoning_tokens),0), ";
constexpr std::string_view kRange = "FROM usage WHERE id >= ?1 AND started_at_us >= ?1 AND started_at_us < ?2";

// The numbers are those of ServiceTier and CostSource in dataplane/base/types/usage_record.h.
constexpr std::array<const char*, 6> kTiers = {"", "flex", "priority", "batch", "fast", "ultrafast"};
constexpr std::array<const char*, 4> kCostSources = {"", "stored", "provider", "catalog"};

std::string NameOf(std::span<const char* const> names, int64_t number) {
  return number > 0 && number < std::ssize(names) ? names[static_cast<size_t>(number)] : "";
}

// A file of schema version 2 has no costs.
absl::StatusOr<bool> HasCost(sqlite::Database& db) {
  AURORA_ASSIGN_OR_RETURN(const int64_t version, db.QueryInt64("PRAGMA user_version"));
  return version >= 3;
}

// Further conditions of a query, with their values.
class Conditions {
 public:
  // `first`: the number of the first parameter that is free.
  Conditions(const v1::UsageFilter& filter, int first) : next_(first) {
    Add("auth_key_id = ?", filter.auth_key_id());
    Add("(user_path = ? OR substr(user_path, 1, length(?) + 1) = ? || '/')",
        filter.user_path() == "/" ? "" : filter.user_path());
    Add("provider = ?", filter.provider());
    Add("(model = ? OR provider || '/' || model = ?)", filter.model());
    sql_ += filter.errors() ? " AND " + std::string(kFailed) : "";
  }
  const std::string& sql() const { return sql_; }
  void Bind(sqlite::Statement& statement) const {
    for (const auto& [number, value] : values_) {
      statement.BindText(number, value);
    }
  }

 private:
  void Add(std::string_view condition, const std::string& value) {
    if (value.empty()) {
      return;
    }
    sql_ += " AND ";
    for (const char c : condition) {
      sql_ += c == '?' ? "?" + std::to_string(next_) : std::string(1, c);
    }
    values_.emplace_back(next_++, value);
  }

  int next_;
  std::string sql_;
  std::vector<std::pair<int, std::string>> values_;
};

// Whole dollars and the rest are summed apart: so the sum is exact and cannot overflow.
std::string Sums(bool has_cost) {
  constexpr std::string_view kUnpriced = "COALESCE(SUM(cost_source = 0 AND input_tokens + output_tokens > 0),0) ";
  return "COUNT(*), COALESCE(SUM" + std::string(kFailed) + ",0), " + std::string(kTokens) +
         (has_cost ? "COALESCE(SUM(cost_nano_usd / 1000000000),0), COALESCE(SUM(cost_nano_usd % 1000000000),0), " +
                         std::string(kUnpriced)
                   : "0, 0, COALESCE(SUM(input_tokens + output_tokens > 0),0) ") +
         std::string(kRange);
}

// nullptr if there is no file yet.
absl::StatusOr<std::unique_ptr<sqlite::Database>> Open(const std::string& path) {
  if (absl::IsNotFound(sqlite::FileIdentity::OfPath(path).status())) {
    return nullptr;
  }
  auto db = schema::OpenTrafficForRead(path);
  if (absl::IsUnavailable(db.status())) {
    return nullptr;
  }
  AURORA_RETURN_IF_ERROR(db.status());
  db->SetTimeLimit(kAnswerWithin);
  return std::make_unique<sqlite::Database>(*std::move(db));
}

int64_t Micros(const google::protobuf::Timestamp& t) {
  return t.seconds() * 1'000'000 + t.nanos() / 1000;
}

void ReadSums(const sqlite::Statement& s, int first, v1::UsageGroup* g) {
  g->set_requests(s.Int64(first));
  g->set_errors(s.Int64(first + 1));
  g->set_input_tokens(s.Int64(first + 2));
  g->set_output_tokens(s.Int64(first + 3));
  g->set_cached_input_tokens(s.Int64(first + 4));
  g->set_cache_creation_input_tokens(s.Int64(first + 5));
  g->set_reasoning_tokens(s.Int64(first + 6));
  g->set_total_tokens(g->input_tokens() + g->output_tokens());
  constexpr int64_t kNano = 1'000'000'000;
  const int64_t rest = s.Int64(first + 8);
  const int64_t dollars = std::min(s.Int64(first + 7) + rest / kNano, INT64_MAX / kNano - 1);
  g->set_cost_nano_usd(dollars * kNano + rest % kNano);
  g->set_cost_usd(static_cast<double>(g->cost_nano_usd()) / 1e9);
  g->set_unpriced(s.Int64(first + 9));
}

// Returns "" for an unknown grouping.
std::string_view GroupColumn(std::string_view group_by) {
  static const std::map<std::string_view, std::string_view> kColumns = {
      {"model", "model"},
      {"provider", "provider"},
      {"auth_key", "auth_key_id"},
      {"user_path", "user_path"},
      {"hour", "strftime('%Y-%m-%dT%H:00:00Z', started_at_us / 1000000, 'unixepoch')"},
      {"day", "strftime('%Y-%m-%d', started_at_us / 1000000, 'unixepoch')"}};
  const auto it = kColumns.find(group_by);
  return it == kColumns.end() ? "" : it->second;
}

// A data plane of version 0.1.0 has no such table.
absl::Status FillErrors(sqlite::Database& db, v1::GetProviderStatusResponse* out) {
  AURORA_ASSIGN_OR_RETURN(const int64_t there,
                          db.QueryInt64("SELECT count(*) FROM sqlite_schema WHERE name = 'discovery_error'"));
  if (there == 0) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db.Prepare("SELECT error FROM discovery_error WHERE provider = ?1"));
  for (v1::ProviderStatus& provider : *out->mutable_providers()) {
    const sqlite::ResetGuard guard(s);
    s.BindText(1, provider.name());
    AURORA_ASSIGN_OR_RETURN(const bool row, s.Step());
    if (row) {
      provider.set_discovery_error(std::string(s.Text(0)));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<v1::GetUsageSummaryResponse> UsageSummary(const std::string& path,
                                                         const v1::GetUsageSummaryRequest& r,
                                                         int64_t now_ms) {
  v1::GetUsageSummaryResponse out;
  const std::string_view column = GroupColumn(r.group_by());
  if (!r.group_by().empty() && column.empty()) {
    return InvalidArgument("group_by: \"" + r.group_by().substr(0, 60) +
                           "\" is unknown; allowed are model, provider, auth_key, user_path, hour, day");
  }
  *out.mutable_since() = google::protobuf::util::TimeUtil::MillisecondsToTimestamp(now_ms - kDayMs);
  *out.mutable_until() = google::protobuf::util::TimeUtil::MillisecondsToTimestamp(now_ms);
  if (r.has_since()) {
    *out.mutable_since() = r.since();
  }
  if (r.has_until()) {
    *out.mutable_until() = r.until();
  }
  const int64_t since = Micros(out.since());
  const int64_t until = Micros(out.until());
  if (since > until) {
    return InvalidArgument("since: is after until");
  }
  out.mutable_total();
  AURORA_ASSIGN_OR_RETURN(auto db, Open(path));
  if (db == nullptr) {
    return out;
  }
  AURORA_ASSIGN_OR_RETURN(const bool has_cost, HasCost(*db));
  const Conditions conditions(r.filter(), 3);
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement total, db->Prepare("SELECT " + Sums(has_cost) + conditions.sql()));
  total.Bind(1, since).Bind(2, until);
  conditions.Bind(total);
  AURORA_ASSIGN_OR_RETURN(bool row, total.Step());
  if (row) {
    ReadSums(total, 0, out.mutable_total());
  }
  if (column.empty()) {
    return out;
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement groups,
                          db->Prepare("SELECT " + std::string(column) + ", " + Sums(has_cost) + conditions.sql() +
                                      " GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT " + std::to_string(kGroupsMax)));
  groups.Bind(1, since).Bind(2, until);
  conditions.Bind(groups);
  while (true) {
    AURORA_ASSIGN_OR_RETURN(bool more, groups.Step());
    if (!more) {
      return out;
    }
    v1::UsageGroup* g = out.add_groups();
    g->set_group(std::string(groups.Text(0)));
    ReadSums(groups, 1, g);
  }
}

namespace {

// What ReadEntry reads.
std::string EntryColumns(bool has_cost) {
  const std::string old = std::string(schema::kUsageRowColumns) + std::string(schema::kLaterUsageDefaults);
  return (has_cost ? std::string(schema::kUsageColumns) : old) + ", id";
}

// Returns the id of the row.
int64_t ReadEntry(const sqlite::Statement& s, v1::UsageEntry* e) {
  int c = 0;
  e->set_request_id(std::string(s.Text(c++)));
  const int64_t started = s.Int64(c++);
  e->mutable_started_at()->set_seconds(started / 1'000'000);
  e->mutable_started_at()->set_nanos(static_cast<int32_t>(started % 1'000'000) * 1000);
  e->set_auth_key_id(std::string(s.Text(c++)));
  ++c;  // skip auth_key_name: the caller fills in the present name
  e->set_user_path(std::string(s.Text(c++)));
  e->set_endpoint(std::string(s.Text(c++)));
  e->set_provider(std::string(s.Text(c++)));
  e->set_model(std::string(s.Text(c++)));
  e->set_status(static_cast<int32_t>(s.Int64(c++)));
  e->set_outcome(std::string(s.Text(c++)));
  e->set_stream(s.Int64(c++) != 0);
  e->set_input_tokens(s.Int64(c++));
  e->set_output_tokens(s.Int64(c++));
  e->set_cached_input_tokens(s.Int64(c++));
  e->set_cache_creation_input_tokens(s.Int64(c++));
  e->set_reasoning_tokens(s.Int64(c++));
  e->set_latency_us(s.Int64(c++));
  e->set_time_to_first_token_us(s.Int64(c++));
  e->set_node_id(std::string(s.Text(c++)));
  e->set_term(s.Int64(c++));
  e->set_attempts(static_cast<int32_t>(s.Int64(c++)));
  e->set_cost_nano_usd(s.Int64(c++));
  e->set_upstream_request_id(std::string(s.Text(c++)));
  e->set_tokens_unread(s.Int64(c++) != 0);
  e->set_cache_creation_1h_input_tokens(s.Int64(c++));
  e->set_audio_input_tokens(s.Int64(c++));
  e->set_audio_output_tokens(s.Int64(c++));
  ++c;  // skip charged_nano_usd: if it counts, it is the cost
  e->set_service_tier(NameOf(kTiers, s.Int64(c++)));
  e->set_cost_source(NameOf(kCostSources, s.Int64(c++)));
  e->set_guardrails(std::string(s.Text(c++)));
  e->set_cache_hit(s.Int64(c++) != 0);
  e->set_error(std::string(s.Text(c++)));
  e->set_image_input_tokens(s.Int64(c++));
  e->set_image_output_tokens(s.Int64(c++));
  e->set_web_searches(s.Int64(c++));
  e->set_images(s.Int64(c++));
  e->set_speech_characters(s.Int64(c++));
  e->set_audio_seconds(s.Int64(c++));
  e->set_partly_priced(s.Int64(c++) != 0);
  e->set_id(s.Int64(c));
  return e->id();
}

}  // namespace

absl::StatusOr<v1::ListUsageResponse> UsageLog(const std::string& path, const v1::ListUsageRequest& r,
                                               size_t page_size) {
  v1::ListUsageResponse out;
  int64_t before = INT64_MAX;
  if (const std::string& page_token = r.page_token(); !page_token.empty()) {
    const auto parsed =
        std::from_chars(page_token.data(), page_token.data() + page_token.size(), before);
    if (parsed.ec != std::errc() || parsed.ptr != page_token.data() + page_token.size()) {
      return InvalidArgument("page_token: is not a token of this list");
    }
  }
  AURORA_ASSIGN_OR_RETURN(auto db, Open(path));
  if (db == nullptr) {
    return out;
  }
  AURORA_ASSIGN_OR_RETURN(const bool has_cost, HasCost(*db));
  const int64_t since = r.has_since() ? Micros(r.since()) : 0;
  const int64_t until = r.has_until() ? Micros(r.until()) : INT64_MAX;
  const Conditions conditions(r.filter(), 5);
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement s,
      db->Prepare("SELECT " + EntryColumns(has_cost) +
                  " FROM usage WHERE id < ?1 AND id >= ?3 AND started_at_us >= ?3 AND started_at_us < ?4" +
                  conditions.sql() + " ORDER BY id DESC LIMIT ?2"));
  s.Bind(1, before).Bind(2, static_cast<int64_t>(page_size)).Bind(3, since).Bind(4, until);
  conditions.Bind(s);
  int64_t last = 0;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(bool more, s.Step());
    if (!more) {
      break;
    }
    last = ReadEntry(s, out.add_entries());
  }
  if (static_cast<size_t>(out.entries_size()) == page_size && last > 1) {
    out.set_next_page_token(std::to_string(last));
  }
  return out;
}

absl::StatusOr<v1::UsageEntry> FindUsage(const std::string& path, const std::string& request_id,
                                         const std::string& user_path) {
  AURORA_ASSIGN_OR_RETURN(auto db, Open(path));
  if (db != nullptr) {
    AURORA_ASSIGN_OR_RETURN(const bool has_cost, HasCost(*db));
    v1::UsageFilter filter;
    filter.set_user_path(user_path);
    const Conditions conditions(filter, 2);
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                            db->Prepare("SELECT " + EntryColumns(has_cost) + " FROM usage WHERE request_id = ?1" +
                                        conditions.sql() + " ORDER BY id DESC"));
    conditions.Bind(s);
    AURORA_ASSIGN_OR_RETURN(const bool found, s.BindText(1, request_id).Step());
    if (found) {
      v1::UsageEntry entry;
      ReadEntry(s, &entry);
      return entry;
    }
  }
  return NotFound("request_id: \"" + request_id.substr(0, 100) +
                  "\" is in no usage log");
}

absl::Status FindTexts(const std::string& path, bool for_team, v1::ExplainResponse* out) {
  AURORA_ASSIGN_OR_RETURN(auto db, Open(path));
  if (db == nullptr) {
    return absl::OkStatus();
  }
  // An older data plane lacks the table, or the column of the key.
  AURORA_ASSIGN_OR_RETURN(
      const int64_t columns,
      db->QueryInt64(
          "SELECT count(*) FROM pragma_table_info('request_text') WHERE name IN ('request_id', 'auth_key_id')"));
  if (columns == 0) {
    return absl::OkStatus();
  }
  // Requests that one loop reads together have the same start time.
  const std::string key = columns == 2 ? "t.auth_key_id" : "NULL";
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement s,
      db->Prepare("SELECT request, answer FROM request_text t WHERE request_id = ?1 AND at_us = ?2 AND (" + key +
                  " = ?3 OR " + key + " IS NULL AND NOT ?4) GROUP BY at_us HAVING count(*) = 1 AND " +
                  "(SELECT count(*) FROM usage WHERE id >= ?2 AND request_id = ?1 AND started_at_us = ?2 AND " +
                  "(usage.auth_key_id = ?3 OR " + key + " IS NULL)) = 1"));
  const v1::UsageEntry& row = out->served();
  s.BindText(1, row.request_id()).Bind(2, Micros(row.started_at())).BindText(3, row.auth_key_id());
  AURORA_ASSIGN_OR_RETURN(const bool found, s.Bind(4, int64_t{for_team ? 1 : 0}).Step());
  if (found) {
    out->set_request_text(std::string(s.Text(0)));
    out->set_answer_text(std::string(s.Text(1)));
  }
  return absl::OkStatus();
}

absl::Status FillDiscovered(const std::string& path, v1::GetProviderStatusResponse* out) {
  AURORA_ASSIGN_OR_RETURN(auto db, Open(path));
  if (db == nullptr) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement s,
      db->Prepare("SELECT COUNT(*), MAX(fetched_at_ms) FROM discovered_model WHERE provider = ?1"));
  for (v1::ProviderStatus& provider : *out->mutable_providers()) {
    sqlite::ResetGuard guard(s);
    s.BindText(1, provider.name());
    AURORA_ASSIGN_OR_RETURN(bool row, s.Step());
    if (row && s.Int64(0) > 0) {
      provider.set_discovered_models(static_cast<int32_t>(s.Int64(0)));
      *provider.mutable_discovered_at() = google::protobuf::util::TimeUtil::MillisecondsToTimestamp(s.Int64(1));
    }
  }
  return FillErrors(*db, out);
}

absl::StatusOr<std::vector<std::pair<std::string, std::string>>> ReportedModels(const std::string& path) {
  std::vector<std::pair<std::string, std::string>> models;
  AURORA_ASSIGN_OR_RETURN(auto db, Open(path));
  if (db == nullptr) {
    return models;
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db->Prepare("SELECT provider, model FROM discovered_model ORDER BY provider, model"));
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
    if (!more) {
      return models;
    }
    models.emplace_back(s.Text(0), s.Text(1));
  }
}

absl::StatusOr<std::vector<std::string>> UnpricedModels(const std::string& path) {
  std::vector<std::string> models;
  AURORA_ASSIGN_OR_RETURN(auto db, Open(path));
  if (db == nullptr) {
    return models;
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db->Prepare("SELECT provider || '/' || model FROM unpriced_model ORDER BY 1"));
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
    if (!more) {
      return models;
    }
    models.emplace_back(s.Text(0));
  }
}

absl::StatusOr<std::vector<TrafficEvent>> EventsAfter(const std::string& path, int64_t after, size_t limit) {
  std::vector<TrafficEvent> events;
  AURORA_ASSIGN_OR_RETURN(auto db, Open(path));
  if (db == nullptr) {
    return events;
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db->Prepare("SELECT id, started_at_us, event, detail FROM request_audit "
                                      "WHERE id > ?1 AND request_id = '' ORDER BY id LIMIT ?2"));
  s.Bind(1, after).Bind(2, static_cast<int64_t>(limit));
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
    if (!more) {
      return events;
    }
    const std::string_view event = s.Text(2);
    const size_t space = std::min(event.find(' '), event.size());
    events.push_back({s.Int64(0), s.Int64(1), std::string(event.substr(0, space)),
                      std::string(event.substr(std::min(space + 1, event.size()))), std::string(s.Text(3))});
  }
}

}  // namespace aurora::traffic
