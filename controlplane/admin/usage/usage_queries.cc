#include "controlplane/admin/usage/usage_queries.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <iterator>
#include <optional>
#include <ranges>
#include <span>

#include <google/protobuf/util/time_util.h>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "controlplane/admin/sums/words.h"
#include "controlplane/admin/usage/findings.h"
#include "controlplane/admin/usage/index/log_search.h"
#include "controlplane/admin/usage/ranking.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage/usage_log.h"
#include "shared/base/status.h"
#include "shared/base/string_map.h"
#include "shared/base/tags.h"
#include "shared/erasure/rows.h"
#include "shared/schema/usage_fields.h"

namespace aurora::traffic {
namespace {

// The numbers are those of ServiceTier and CostSource in dataplane/base/types/usage_record.h.
constexpr std::array<const char*, 7> kTiers = {"", "flex", "priority", "batch", "fast", "ultrafast", "optimized"};

std::string NameOf(std::span<const char* const> names, int64_t number) {
  return number > 0 && number < std::ssize(names) ? names[static_cast<size_t>(number)] : "";
}

// nullptr if there is no file yet.
absl::StatusOr<std::unique_ptr<sqlite::Database>> Open(const std::string& path) {
  AURORA_ASSIGN_OR_RETURN(UsageLog log, UsageLog::Open(path, kQueryWithin));
  return log.db() == nullptr ? nullptr : std::make_unique<sqlite::Database>(std::move(*log.db()));
}

absl::Status FillErrors(sqlite::Database& db, v1::GetProviderStatusResponse* out) {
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

void FillAttempts(const schema::UsageRow& row, v1::UsageEntry* e) {
  std::vector<schema::UsageAttempt> attempts;
  schema::ReadAttempts(row, &attempts);
  for (const schema::UsageAttempt& attempt : attempts) {
    v1::UsageAttempt* const out = e->add_attempt_log();
    out->set_provider(std::string(attempt.provider));
    out->set_model(std::string(attempt.model));
    out->set_status(static_cast<int32_t>(attempt.status));
    out->set_failure(std::string(attempt.failure));
    out->set_duration_ms(attempt.duration_ms);
    out->set_credential_id(std::string(attempt.credential_id));
  }
}

void FillDecision(const schema::UsageRow& row, v1::UsageEntry* e) {
  e->set_rescued_by(std::string(schema::NameOf(schema::RescueOf(row))));
  e->set_stopped(row.stopped == schema::kTruncated ? "truncated" : row.stopped == schema::kRefused ? "refused" : "");
  for (const absl::string_view line : absl::StrSplit(Absl(row.skipped_targets), '\n', absl::SkipEmpty())) {
    const std::pair<std::string, std::string> fields = absl::StrSplit(line, '\t');
    v1::SkippedTarget* const out = e->add_skipped_targets();
    out->set_target(fields.first);
    out->set_reason(fields.second);
  }
}

void FillFindings(std::string_view findings, v1::UsageEntry* e) {
  for (schema::UsageFinding finding; schema::TakeFinding(findings, finding);) {
    v1::Finding* const out = e->add_findings();
    out->set_guardrail(std::string(finding.guardrail));
    out->set_rule(std::string(finding.rule));
    out->set_effect(std::string(finding.effect));
    out->set_monitored(finding.monitored);
    out->set_position(std::string(finding.position));
  }
}

void FillDeclaredFields(const schema::UsageRow& row, v1::UsageEntry* e) {
  using google::protobuf::FieldDescriptor;
  static const auto kShownAs = [] {
    std::array<const FieldDescriptor*, std::size(schema::kUsageFields)> all{};
    std::ranges::transform(schema::kUsageFields, all.begin(), [](const schema::UsageField& field) {
      const bool is_shown = field.shown >= schema::Shown::kInApi;
      return is_shown ? v1::UsageEntry::descriptor()->FindFieldByName(std::string(field.name)) : nullptr;
    });
    return all;
  }();

  const google::protobuf::Reflection& entry = *v1::UsageEntry::GetReflection();
  for (const auto& [field, shown] : std::views::zip(schema::kUsageFields, kShownAs)) {
    if (shown == nullptr) {
      continue;
    }
    if (field.is_text()) {
      entry.SetString(e, shown, std::string(row.*field.text));
    } else if (field.form == schema::UsageForm::kFlag) {
      entry.SetBool(e, shown, row.*field.number != 0);
    } else if (shown->type() == FieldDescriptor::TYPE_INT32) {
      entry.SetInt32(e, shown, static_cast<int32_t>(row.*field.number));
    } else {
      entry.SetInt64(e, shown, row.*field.number);
    }
  }
}

// A client's request id cannot contain this character.

// The caller fills in the present name of the key.
void FillEntry(const schema::UsageRow& row, v1::UsageEntry* e) {
  FillDeclaredFields(row, e);
  e->set_id(row.id);
  e->set_log_id(LogIdOf(row));
  if (row.status == 0 && row.outcome == "cancelled" && row.error.empty()) {
    const int64_t waited_ms = row.latency_us / 1000;
    e->set_error(absl::StrCat("The client gave up after ", static_cast<double>(waited_ms) / 1000, " s."));
  }
  e->mutable_started_at()->set_seconds(row.started_at_us / 1'000'000);
  e->mutable_started_at()->set_nanos(static_cast<int32_t>(row.started_at_us % 1'000'000) * 1000);
  e->set_service_tier(NameOf(kTiers, row.service_tier));
  e->set_cost_source(NameOf(schema::kCostSources, row.cost_source));
  e->set_cache_hit(row.cost_source == schema::kCostOfCacheHit);
  for (std::string& tag : SplitTags(row.tags)) {
    e->add_tags(std::move(tag));
  }
  for (const auto name : std::views::split(row.omitted_headers, ',')) {
    e->add_omitted_headers(std::string(std::string_view(name)));
  }
  FillAttempts(row, e);
  FillFindings(row.findings, e);
  FillDecision(row, e);
}

// The first and the last status that "429" or "5xx" stands for.
std::optional<std::pair<int64_t, int64_t>> StatusesOf(std::string_view pattern) {
  const bool whole_class = pattern.ends_with("xx") || pattern.ends_with("XX");
  const std::string_view digits = pattern.substr(0, whole_class ? 1 : 3);
  int64_t number = 0;
  if (pattern.size() != 3 || pattern[0] < '1' || pattern[0] > '5' ||
      std::from_chars(digits.data(), digits.data() + digits.size(), number).ptr != digits.data() + digits.size()) {
    return std::nullopt;
  }
  return whole_class ? std::pair(number * 100, number * 100 + 99) : std::pair(number, number);
}

// Besides a status, a list can ask for the requests that a figure of the summary counts.
constexpr auto kResults = std::to_array<std::string_view>(
    {"rejected", "client_error", "provider_error", "failed_attempt", "rescued", "unpriced", "cancelled"});

bool IsResult(std::string_view status) {
  return std::ranges::find(kResults, status) != kResults.end();
}

bool IsResultOfFailure(std::string_view status) {
  return status == "rejected" || status == "cancelled" || status == "client_error" || status == "provider_error";
}

bool HasResult(const schema::UsageRow& row, std::string_view result) {
  if (result == "rejected") {
    return IsRejected(row);
  }
  if (result == "rescued") {
    return schema::RescueOf(row) != schema::Rescue::kNone;
  }
  if (result == "cancelled") {
    return row.outcome == "cancelled";
  }
  if (result == "unpriced") {
    return schema::IsUnpriced(row);
  }

  std::vector<schema::UsageAttempt> attempts;
  schema::ReadAttempts(row, &attempts);
  if (result == "failed_attempt") {
    return std::ranges::any_of(attempts, &schema::UsageAttempt::provider_failed);
  }
  const bool by_provider = IsProviderError(row, attempts);
  return result == "provider_error" ? by_provider : IsFailed(row) && !IsRejected(row) && !by_provider;
}

// Whether the row has what the request's field `without` excludes.
bool HasExcluded(const schema::UsageRow& row, const v1::ListUsageRequest& request) {
  const std::string& without = request.without();
  if (without == "subpath") {
    return row.user_path != request.filter().user_path();
  }
  if (without == "auth_key") {
    return !row.auth_key_id.empty();
  }
  if (without == "provider") {
    return !row.provider.empty();
  }
  if (without == "alias") {
    return !row.alias.empty();
  }
  return without == "tag" && !row.tags.empty();
}

// The fields request_id, status and search of a request.
class RequestSearch {
 public:
  explicit RequestSearch(const v1::ListUsageRequest& r)
      : request_id_(r.request_id()),
        text_(r.search()),
        words_(r.search()),
        statuses_(StatusesOf(r.status())),
        text_statuses_(StatusesOf(r.search())),
        keys_(r.search_key_ids().begin(), r.search_key_ids().end()) {}

  bool Matches(std::string_view request_id, int64_t status, std::string_view key, std::string_view path) const {
    const auto within = [status](const auto& range) { return status >= range->first && status <= range->second; };
    if (!request_id.starts_with(request_id_) || (statuses_.has_value() && !within(statuses_))) {
      return false;
    }
    if (text_statuses_.has_value()) {  // many ids begin with three digits
      return within(text_statuses_) || request_id == text_;
    }
    return request_id.starts_with(text_) || NamesCaller(key, path);
  }

  // Gives the query the terms that the matching rows have, if there are any.
  void Narrow(LogQuery& query) const {
    if (!request_id_.empty()) {
      query.terms = Terms::OfRequestIdPrefix(request_id_);
    } else if (!text_.empty() && !text_statuses_.has_value()) {
      query.terms = Terms::OfRequestIdPrefix(text_);
      query.is_wanted_caller = [this](auto key, auto path) { return NamesCaller(key, path); };
    }
  }

 private:
  bool NamesCaller(std::string_view key, std::string_view path) const {
    return key == text_ || (!keys_.empty() && keys_.contains(key)) || words_.AreIn(path);
  }

  const std::string_view request_id_;
  const std::string_view text_;
  const sums::Words words_;
  const std::optional<std::pair<int64_t, int64_t>> statuses_;
  const std::optional<std::pair<int64_t, int64_t>> text_statuses_;
  const StringSet keys_;
};

// Visits the rows with this request id that started in the query's time range.
absl::Status ForRequestId(RequestLog& log, const std::string& request_id, LogQuery query, schema::UsageVisitor visit) {
  query.terms = Terms::OfRequestId(request_id);
  query.text = request_id;
  const auto matching = [&](const schema::UsageRow& row) { return row.request_id != request_id || visit(row); };
  AURORA_ASSIGN_OR_RETURN(const int64_t unread_id, log.ForEach(query, matching));
  return unread_id == 0 ? absl::OkStatus()
                        : ResourceExhausted("the lookup takes too long while the request log is being indexed or "
                                            "fetched; try again, or use `aurora-ctl requests list --search ID`");
}

// Visits the row with this log id, if it is in this log.
absl::Status ForLogId(RequestLog& log, const std::string& log_id, schema::UsageVisitor visit) {
  const size_t separator = log_id.find(kLogIdSeparator);
  int64_t id = 0;
  if (!absl::SimpleAtoi(log_id.substr(0, separator), &id) || id < 1) {
    return absl::OkStatus();
  }
  const std::string node_id = log_id.substr(separator + 1);
  const auto matching = [&](const schema::UsageRow& row) { return row.node_id != node_id || visit(row); };
  return log.ForEach({.first_id = id, .last_id = id}, matching).status();
}

}  // namespace

absl::StatusOr<bool> IsUnambiguous(RequestLog& log, const v1::UsageEntry& entry, bool by_key) {
  const int64_t start = MicrosOf(entry.started_at());
  int rows = 0;
  AURORA_RETURN_IF_ERROR(ForRequestId(log, entry.request_id(), {start, start + 1}, [&](const schema::UsageRow& row) {
    rows += !by_key || row.auth_key_id == entry.auth_key_id() ? 1 : 0;
    return true;
  }));
  return rows == 1;
}

absl::Status CheckWithout(const std::string& without) {
  constexpr auto kAllowed = std::to_array<std::string_view>({"", "auth_key", "provider", "alias", "tag", "subpath"});
  if (std::ranges::find(kAllowed, without) != kAllowed.end()) {
    return absl::OkStatus();
  }
  return InvalidArgument("without: \"" + without.substr(0, 60) +
                         "\" is unknown; allowed are auth_key, provider, alias, tag, subpath");
}

absl::Status CheckStatusPattern(const std::string& pattern) {
  return pattern.empty() || StatusesOf(pattern).has_value() || IsResult(pattern)
             ? absl::OkStatus()
             : InvalidArgument(
                   "status: \"" + pattern.substr(0, 60) +
                   "\" is not allowed; give a status such as 429 or a class such as 5xx, or one of rejected, "
                   "client_error, provider_error, failed_attempt, cancelled, rescued and unpriced");
}

absl::StatusOr<v1::ListUsageResponse> ListUsage(const std::string& path, const v1::ListUsageRequest& r,
                                                size_t page_size) {
  const Duration time_limit = r.time_limit_ms() > 0 ? Duration::Millis(r.time_limit_ms()) : kQueryWithin;
  AURORA_ASSIGN_OR_RETURN(LogSearch log, LogSearch::Open(path, time_limit));
  return ListUsage(log, r, page_size);
}

absl::StatusOr<v1::ListUsageResponse> ListUsage(RequestLog& log, const v1::ListUsageRequest& r, size_t page_size) {
  int64_t before = INT64_MAX;
  if (const std::string& token = r.page_token(); !token.empty()) {
    const auto parsed = std::from_chars(token.data(), token.data() + token.size(), before);
    if (parsed.ec != std::errc() || parsed.ptr != token.data() + token.size() || before < 0) {
      return InvalidArgument("page_token: is not a token of this list");
    }
  }
  const bool resumable = r.time_limit_ms() > 0;
  const sums::Filter filter = FilterOf(r.filter());
  const RequestSearch search(r);
  const FindingFilter finding = FindingFilter::Of(r);
  v1::ListUsageResponse out;
  size_t bytes = 0;
  Ranking ranking(r);
  const auto is_full = [&] {
    return !ranking.sorts() && (static_cast<size_t>(out.entries_size()) >= page_size || bytes >= kLogPageBytesMax);
  };
  const bool by_result = IsResult(r.status());
  const bool excludes = !r.without().empty();
  const auto add = [&](const schema::UsageRow& row) {
    if (erasure::IsErased(row)) {
      return true;
    }
    if (!ranking.Admits(row.latency_us, row.cost_nano_usd) || (excludes && HasExcluded(row, r))) {
      return true;
    }
    if ((finding.empty() || finding.MatchesAny(row.findings)) && (!by_result || HasResult(row, r.status())) &&
        (r.filter().session().empty() || row.session == r.filter().session()) &&
        search.Matches(row.request_id, row.status, row.auth_key_id, row.user_path) && filter.Matches(CellOf(row))) {
      FillEntry(row, out.add_entries());
      bytes += out.entries().rbegin()->ByteSizeLong();
    }
    if (ranking.sorts() && static_cast<size_t>(out.entries_size()) > 2 * page_size) {
      ranking.KeepHighest(page_size, out);
    }
    return !is_full();
  };
  const std::string& session = r.filter().session();
  LogQuery query = {.since_us = MicrosOf(r.since()),
                    .until_us = r.has_until() ? MicrosOf(r.until()) : INT64_MAX,
                    .last_id = before - 1,
                    .terms = Terms::OfSession(session),
                    .text = finding.empty() ? std::string(TextOfMatches(filter, session)) : finding.Text()};
  if (session.empty()) {
    search.Narrow(query);
  }
  query.filter = filter;
  query.filter.only_failed = filter.only_failed || IsResultOfFailure(r.status());
  query.statuses = StatusesOf(r.status());
  query.only_with_findings = !finding.empty();
  AURORA_ASSIGN_OR_RETURN(const int64_t unread_id, log.ForEach(query, add));
  AURORA_RETURN_IF_ERROR(log.Describe(out.add_nodes()));
  if (ranking.sorts()) {
    ranking.KeepHighest(page_size, out);
  }
  if (unread_id > 0 && !resumable) {
    return absl::DeadlineExceededError("the search has run out of time");
  }
  if (unread_id > 0) {
    out.set_next_page_token(std::to_string(unread_id + 1));
  } else if (is_full() && out.entries().rbegin()->id() > 1) {
    out.set_next_page_token(std::to_string(out.entries().rbegin()->id()));
  }
  return out;
}

absl::StatusOr<v1::UsageEntry> FindUsage(const std::string& path, const std::string& request_id,
                                         const std::string& user_path) {
  AURORA_ASSIGN_OR_RETURN(LogSearch log, LogSearch::Open(path, kQueryWithin));
  return FindUsage(log, request_id, user_path);
}

absl::StatusOr<v1::UsageEntry> FindUsage(RequestLog& log, const std::string& request_id, const std::string& user_path) {
  sums::Filter filter;
  filter.path = user_path;
  std::optional<v1::UsageEntry> entry;
  const auto find = [&](const schema::UsageRow& row) {
    if (!erasure::IsErased(row) && filter.Matches(CellOf(row))) {
      FillEntry(row, &entry.emplace());
    }
    return !entry.has_value();
  };
  AURORA_RETURN_IF_ERROR(request_id.contains(kLogIdSeparator) ? ForLogId(log, request_id, find)
                                                              : ForRequestId(log, request_id, {}, find));
  if (!entry.has_value()) {
    return NotFound("request_id: \"" + request_id.substr(0, 100) + "\" is in no usage log");
  }
  return *std::move(entry);
}

absl::Status FindTexts(const std::string& path, bool for_team, v1::ExplainResponse* out) {
  AURORA_ASSIGN_OR_RETURN(auto db, Open(path));
  if (db == nullptr) {
    return absl::OkStatus();
  }
  // Requests that one loop reads together have the same start time.
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement s,
      db->Prepare("SELECT request, answer, auth_key_id FROM request_text WHERE request_id = ?1 AND at_us = ?2 AND "
                  "(auth_key_id = ?3 OR auth_key_id IS NULL AND NOT ?4) GROUP BY at_us HAVING count(*) = 1"));
  const v1::UsageEntry& row = out->served();
  s.BindText(1, row.request_id()).Bind(2, MicrosOf(row.started_at())).BindText(3, row.auth_key_id());
  AURORA_ASSIGN_OR_RETURN(const bool found, s.Bind(4, int64_t{for_team ? 1 : 0}).Step());
  if (!found) {
    return absl::OkStatus();
  }

  AURORA_ASSIGN_OR_RETURN(LogSearch log, LogSearch::Open(path, kQueryWithin));
  AURORA_ASSIGN_OR_RETURN(const bool certain, IsUnambiguous(log, row, !s.IsNull(2)));
  if (certain) {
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

absl::StatusOr<std::vector<ListedRetirement>> ListedRetirements(const std::string& path) {
  std::vector<ListedRetirement> listed;
  AURORA_ASSIGN_OR_RETURN(auto db, Open(path));
  if (db == nullptr) {
    return listed;
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db->Prepare("SELECT provider, model, retires_at_s, successor FROM listed_retirement"));
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
    if (!more) {
      return listed;
    }
    listed.push_back({std::string(s.Text(0)), std::string(s.Text(1)), s.Int64(2), std::string(s.Text(3))});
  }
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
