// `usage` and `requests`: what the nodes of the cluster have served.
#include <algorithm>
#include <chrono>
#include <cmath>
#include <map>
#include <set>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "shared/base/lower_case.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"
#include "tools/aurora-ctl/apply.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/traffic/filter.h"
#include "tools/aurora-ctl/traffic/findings.h"
#include "tools/aurora-ctl/traffic/log_pages.h"
#include "tools/aurora-ctl/traffic/report.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

const std::vector<Column> kGroupColumns = {{"GROUP", "group"},
                                           {"NAME", "name", true},
                                           {"REQUESTS", "requests"},
                                           {"ERRORS", "errors"},
                                           {"INPUT", "input_tokens"},
                                           {"OUTPUT", "output_tokens"},
                                           {"TOTAL", "total_tokens"},
                                           {"COST-USD", "cost_usd"},
                                           {"UNPRICED", "unpriced"},
                                           {"CACHED", "cached_input_tokens", true},
                                           {"CACHE-WRITE", "cache_creation_input_tokens", true},
                                           {"REASONING", "reasoning_tokens", true},
                                           {"REJECTED", "rejected", true},
                                           {"PROVIDER-ERRORS", "provider_errors", true},
                                           {"P50-MS", "latency_p50_ms", true},
                                           {"P95-MS", "latency_p95_ms", true},
                                           {"COST-NANO-USD", "cost_nano_usd", true},
                                           {"PROMPT-CACHE", "prompt_cache_hit_rate"},
                                           {"SAVED-USD", "prompt_cache_savings_usd"},
                                           {"ESTIMATED", "estimated", true},
                                           {"ESTIMATED-NANO-USD", "estimated_cost_nano_usd", true}};
const std::vector<Column> kRequestColumns = {{"STARTED", "started_at"},
                                             {"STATUS", "status"},
                                             {"PROVIDER", "provider"},
                                             {"MODEL", "model"},
                                             {"INPUT", "input_tokens"},
                                             {"OUTPUT", "output_tokens"},
                                             {"COST-USD", "cost_usd"},
                                             {"LATENCY-US", "latency_us"},
                                             {"ATTEMPTS", "attempts"},
                                             {"KEY", "auth_key_name"},
                                             {"ERROR", "error"},
                                             {"REQUEST", "request_id"},
                                             {"KEY-ID", "auth_key_id", true},
                                             {"OUTCOME", "outcome", true},
                                             {"ENDPOINT", "endpoint", true},
                                             {"CACHE-HIT", "cache_hit", true},
                                             {"NODE", "node_id", true},
                                             {"USER-PATH", "user_path", true},
                                             {"COST-NANO-USD", "cost_nano_usd", true},
                                             {"COST-SOURCE", "cost_source", true},
                                             {"GUARDRAILS", "guardrails", true},
                                             {"ALIAS", "alias", true},
                                             {"QUEUE-MS", "queue_ms", true},
                                             {"QUEUE-CAUSE", "queue_cause", true},
                                             {"SESSION", "session", true},
                                             {"CREDENTIAL", "credential_id", true},
                                             {"CACHED", "cached_input_tokens", true},
                                             {"CACHE-WRITE", "cache_creation_input_tokens", true},
                                             {"SAVED-NANO-USD", "prompt_cache_savings_nano_usd", true},
                                             {"FINDINGS", "findings", true},
                                             {"TAGS", "tags", true},
                                             {"TEAM", "team", true},
                                             {"PERSON", "person", true},
                                             {"CLIENT", "client_address", true},
                                             {"PROGRAM", "client_program", true},
                                             {"SERVER", "server", true},
                                             {"LOG-ID", "log_id", true}};

// `head`: false if rows were printed before, because CSV has one line of names.
void PrintRequests(Session& session, const Json& entries, bool head) {
  std::map<std::string, int> uses_of_id;
  for (const Json& entry : entries) {
    ++uses_of_id[entry.value("request_id", "")];
  }

  Json rows = Json::array();
  for (const Json& entry : entries) {
    Json& row = rows.emplace_back(ShownRequest(session.format, entry));
    // This table has one column of ids, and each of them must open its own row.
    if (session.format == Format::kTable && uses_of_id[entry.value("request_id", "")] > 1 && entry["log_id"] != "") {
      row["request_id"] = entry["log_id"];
    }
  }
  Print(session.out, session.format, Json{{"entries", entries}}, rows, kRequestColumns, head);
}

// Tables show the hit rate as a percentage. Savings are unknown where the cost is.
void ShowPromptCache(Format format, Json& rows) {
  for (Json& row : rows) {
    const bool unpriced = row["unpriced"] != 0 && row["cost_nano_usd"] == 0;
    row["prompt_cache_savings_usd"] =
        unpriced ? Unpriced(format) : Json(row.value("prompt_cache_savings_nano_usd", 0.0) / 1e9);
    if (format != Format::kCsv) {
      const int64_t permille = std::llround(1000 * row.value("prompt_cache_hit_rate", 0.0));
      row["prompt_cache_hit_rate"] = std::to_string(permille / 10) + "." + std::to_string(permille % 10) + "%";
    }
  }
}

// Nothing was found: that may be because the provider is misspelt.
void WarnOfProvider(Session& session, const std::string& name) {
  if (name.empty()) {
    return;
  }
  std::vector<std::string> names;
  const grpc::Status status = EachEntity(session, std::string(schema::kProvider), [&names](const Json& provider) {
    names.push_back(provider.value("name", ""));
  });
  if (!status.ok() || std::find(names.begin(), names.end(), name) != names.end()) {
    return;
  }
  const std::string near = config::Nearest(name, names);
  session.err << "warning: no provider " << config::Quoted(name) << " is here"
              << (near.empty() ? "" : ", did you mean " + near + "?") << "\n";
}

// People read a table of times from the oldest to the newest. Programs keep getting the node's order.
void SortByTime(const Session& session, const std::string& group_by, Json& groups) {
  const std::set<std::string> names = absl::StrSplit(group_by, ',');
  const bool by_time = names.count("minute") + names.count("hour") + names.count("day") + names.count("month") > 0;
  if (by_time && session.list.sort.empty() && (session.format == Format::kTable || session.format == Format::kWide)) {
    SortRows("group", groups);
  }
}

template <class Response>
void NoteForecast(Session& session, const Response& response) {
  if (response.forecast_nano_usd() > 0 && (session.format == Format::kTable || session.format == Format::kWide)) {
    session.err << "at this rate the month will cost "
                << Dollars(static_cast<double>(response.forecast_nano_usd()) / 1e9) << "\n";
  }
}

Json GroupRows(Json& body, bool with_total) {
  Json rows = body["groups"];
  if (body["total"].is_object() && with_total) {
    rows.push_back(body["total"]);
    rows.back()["group"] = "TOTAL";
  }
  return rows;
}

}  // namespace

Json ShownRequest(Format format, Json entry) {
  const bool used = entry["input_tokens"] != 0 || entry["output_tokens"] != 0 || entry.value("images", 0) != 0 ||
                    entry.value("speech_characters", 0) != 0 || entry.value("audio_seconds", 0) != 0;
  const bool nothing_is_priced = entry.value("partly_priced", false) && entry["cost_nano_usd"] == 0;
  if (nothing_is_priced || (used && entry["cost_source"] == "" && entry["cache_hit"] == false)) {
    entry["cost_usd"] = entry["cost_nano_usd"] = entry["prompt_cache_savings_nano_usd"] = Unpriced(format);
  } else {
    entry["cost_usd"] = entry["cost_nano_usd"].get<double>() / 1e9;
  }
  const bool has_estimated_usage =
      entry.value("tokens_unread", false) && entry["cost_usd"].is_number() && entry["cost_usd"] > 0;
  if ((entry["cost_source"] == "estimate" || has_estimated_usage) && entry["cost_usd"].is_number() &&
      format != Format::kCsv) {
    entry["cost_usd"] = Dollars(entry["cost_usd"].get<double>()) + " (estimated)";
  } else if (entry.value("partly_priced", false) && format != Format::kCsv && entry["cost_usd"].is_number()) {
    entry["cost_usd"] = Dollars(entry["cost_usd"].get<double>()) + " (partly priced)";
  }
  if (entry["status"] == 0 && format != Format::kCsv) {
    entry["status"] = entry["outcome"];
  }
  entry["findings"] = FindingsLine(entry["findings"]);
  return entry;
}

int UsageSummary(Session& session, const TrafficFlags& flags, const std::string& group_by) {
  v1::GetUsageSummaryRequest request;
  request.set_group_by(group_by);
  request.set_time_zone(flags.time_zone);
  if (const absl::Status bad = FillFromFlags(session, flags, &request); !bad.ok()) {
    return session.Fail(kUsage, Std(bad.message()));
  }
  v1::GetUsageSummaryResponse response;
  Json body;
  const ReportOrder order = {"groups", "-requests", "group"};
  if (const grpc::Status status = ReadReport(session, order, request, &response, &body); !status.ok()) {
    return session.Fail(status);
  }
  SortByTime(session, group_by, body["groups"]);
  Json rows = GroupRows(body, !flags.no_total);
  if (response.total().requests() == 0) {
    WarnOfProvider(session, flags.provider);
  }
  for (Json& row : rows) {
    ShowCost(session.format, row);
  }
  ShowPromptCache(session.format, rows);
  std::vector<Column> columns = kGroupColumns;
  columns[1].wide = group_by.find("auth_key") == std::string::npos;  // people know their keys by name
  // A dot in a column's member would lead into an object.
  const std::vector<std::string> members = absl::StrSplit(absl::StrReplaceAll(group_by, {{".", "_"}}), ',');
  const std::vector<std::string> titles =
      absl::StrSplit(absl::StrReplaceAll(absl::AsciiStrToUpper(group_by), {{"_", "-"}}), ',');
  if (members.size() > 1) {  // a column for each
    columns.erase(columns.begin());
    for (size_t i = 0; i < members.size(); ++i) {
      columns.insert(columns.begin() + static_cast<std::ptrdiff_t>(i), {titles[i], members[i]});
      for (Json& row : rows) {
        row[members[i]] = i < row["values"].size() ? row["values"][i] : Json(i == 0 ? "TOTAL" : "");
      }
    }
  }
  Print(session.out, session.format, body, rows, columns);
  if (flags.since.empty() && flags.period.empty() && response.has_since() && session.format == Format::kTable) {
    session.err << "since " << protojson::FormatTime(response.since().seconds(), 0) << "; use --since 30d for more\n";
  }
  NoteForecast(session, response);
  WarnOfMissing(session, response.nodes());
  return kOk;
}

int UsageKeys(Session& session, const std::string& user_path, const std::string& state) {
  v1::ListKeyUsageRequest request;
  request.mutable_filter()->set_user_path(user_path);
  request.set_state(state);
  v1::ListKeyUsageResponse response;
  Json body;
  const ReportOrder order = {"keys", "name", "name"};
  if (const grpc::Status status = ReadReport(session, order, request, &response, &body); !status.ok()) {
    return session.Fail(status);
  }
  Print(session.out, session.format, body, WithDollars(session.format, body["keys"]),
        {{"NAME", "name"},
         {"USER-PATH", "user_path"},
         {"STATE", "state"},
         {"REQUESTS", "requests"},
         {"COST-USD", "cost_usd"},
         {"BUDGET-USD", "budget.max_usd"},
         {"LEFT-USD", "budget.left_usd"},
         {"LAST-USED", "last_used_at"},
         {"BUDGET-PER", "budget.window", true},
         {"BUDGET-OF", "budget.user_path", true},
         {"UNPRICED", "unpriced", true},
         {"ID", "id", true},
         {"ESTIMATED", "estimated", true},
         {"OWNER", "owner"}});
  WarnOfMissing(session, response.nodes());
  return kOk;
}

int UsageTeams(Session& session, const TrafficFlags& flags, bool recursive) {
  v1::ListTeamsRequest request;
  request.mutable_filter()->set_user_path(flags.user_path);
  request.set_period(PeriodOf(flags.period));
  request.set_recursive(recursive);
  v1::ListTeamsResponse response;
  Json body;
  const ReportOrder order = {"teams", "-cost_nano_usd", "user_path"};
  if (const grpc::Status status = ReadReport(session, order, request, &response, &body); !status.ok()) {
    return session.Fail(status);
  }
  Json rows = body["teams"];
  if (!flags.no_total) {
    rows.push_back(body["parent"]);
    rows.back()["user_path"] = "TOTAL";
  }
  ShowPromptCache(session.format, rows);
  Print(session.out, session.format, body, WithDollars(session.format, std::move(rows)),
        {{"TEAM", "user_path"},
         {"REQUESTS", "requests"},
         {"COST-USD", "cost_usd"},
         {"BUDGET-USD", "budget.max_usd"},
         {"LEFT-USD", "budget.left_usd"},
         {"KEYS", "keys"},
         {"PEOPLE", "people"},
         {"MODELS", "models", true},
         {"BUDGET-PER", "budget.window", true},
         {"TOKENS", "total_tokens", true},
         {"UNPRICED", "unpriced", true},
         {"PROMPT-CACHE", "prompt_cache_hit_rate"},
         {"SAVED-USD", "prompt_cache_savings_usd"},
         {"ESTIMATED", "estimated", true},
         {"FORECAST-USD", "budget.forecast_usd"}});
  NoteForecast(session, response);
  WarnOfMissing(session, response.nodes());
  return kOk;
}

int GuardrailFindings(Session& session, const TrafficFlags& flags, const std::string& group_by) {
  v1::ListFindingsRequest request;
  request.set_group_by(group_by);
  if (const absl::Status bad = FillFromFlags(session, flags, &request); !bad.ok()) {
    return session.Fail(kUsage, Std(bad.message()));
  }
  v1::ListFindingsResponse response;
  Json body;
  const ReportOrder order = {"findings", "-requests", "guardrail"};
  if (const grpc::Status status = ReadReport(session, order, request, &response, &body); !status.ok()) {
    return session.Fail(status);
  }
  Json rows = body["findings"];
  for (Json& row : rows) {
    row["effect"] = EffectText(row);
  }
  Print(session.out, session.format, body, rows,
        {{"GUARDRAIL", "guardrail"},
         {"RULE", "rule"},
         {"USER-PATH", "user_path", group_by == "rule"},
         {"EFFECT", "effect"},
         {"REQUESTS", "requests"},
         {"LAST-REQUEST", "last_request_id"},
         {"LAST-SEEN", "last_seen_at", true}});
  if (response.has_complete_since()) {
    session.err << "warning: the log is too long, so requests before "
                << protojson::FormatTime(response.complete_since().seconds(), 0) << " are not all counted\n";
  } else if (flags.since.empty() && flags.period.empty() && session.format == Format::kTable) {
    session.err << "since " << protojson::FormatTime(response.since().seconds(), 0) << "; use --since 7d for more\n";
  }
  WarnOfMissing(session, response.nodes());
  return kOk;
}

int RequestsList(Session& session, const TrafficFlags& flags, int limit) {
  v1::ListUsageRequest request;
  if (const absl::Status bad = FillFromFlags(session, flags, &request); !bad.ok()) {
    return session.Fail(kUsage, Std(bad.message()));
  }
  if (const absl::Status bad = SetRanking(flags, limit, request); !bad.ok()) {
    return session.Fail(kUsage, Std(bad.message()));
  }
  v1::ListUsageResponse all;
  if (const grpc::Status status = ReadLog(session, request, limit, &all); !status.ok()) {
    return session.Fail(status);
  }
  if (all.entries().empty()) {
    WarnOfProvider(session, flags.provider);
  }
  Json rows = Json::array();
  for (const v1::UsageEntry& entry : all.entries()) {
    rows.push_back(protojson::ToJson(entry));
  }
  PrintRequests(session, rows, true);
  WarnOfMissing(session, all.nodes());
  return kOk;
}

// Prints requests as they end, the oldest first: at first the last ten, then those that are new in the log of their
// node.
int RequestsTail(Session& session, const TrafficFlags& flags, const Watch& watch) {
  constexpr int kPage = 1000;
  constexpr int kRoundMs = 500;
  std::set<std::string> warned;
  std::map<std::string, int64_t> newest;  // the last printed id of each node
  bool first = true;
  v1::ListUsageRequest request;
  if (const absl::Status bad = FillFromFlags(session, flags, &request); !bad.ok()) {
    return session.Fail(kUsage, Std(bad.message()));
  }
  // New requests are at the top of the log, so later rounds do not search all of it.
  request.set_page_size(kPage);
  request.set_time_limit_ms(kRoundMs);
  while (true) {
    v1::ListUsageResponse page;
    const grpc::Status status = first ? ReadLog(session, request, 10, &page) : session.Call(request, &page);
    if (!status.ok()) {
      return session.Fail(status);
    }
    Json rows = Json::array();
    for (int i = page.entries_size() - 1; i >= 0; --i) {
      const v1::UsageEntry& entry = page.entries(i);
      if (int64_t& last = newest[entry.node_id()]; entry.id() > last) {
        last = entry.id();
        rows.push_back(protojson::ToJson(entry));
      }
    }
    if (first || !rows.empty()) {
      PrintRequests(session, rows, first);
      session.out.flush();
    }
    auto& nodes = *page.mutable_nodes();
    const auto is_known = [&](const v1::NodePart& part) {
      return part.trouble().empty() || !warned.insert(part.node_id()).second;
    };
    nodes.erase(std::remove_if(nodes.begin(), nodes.end(), is_known), nodes.end());
    WarnOfMissing(session, nodes);
    first = false;
    if (!watch.on || !session.out.good()) {
      return kOk;
    }
    std::this_thread::sleep_for(std::chrono::microseconds(watch.interval.micros()));
  }
}

}  // namespace aurora::ctl
