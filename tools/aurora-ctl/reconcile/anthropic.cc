// Reads Anthropic's costs and keys. The costs have no counts of tokens, so they are joined with the usage report.
#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <nlohmann/json.hpp>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "shared/base/status.h"
#include "tools/aurora-ctl/reconcile/vendors.h"

namespace aurora::ctl::reconcile {
namespace {

// A query takes at most five.
constexpr std::array kAnthropicDimensions = {"api_key_id", "model", "service_tier", "context_window", "speed"};

struct AnthropicTokenType {
  const char* name;    // in the costs
  const char* parent;  // the object in the usage that has the count; "" for the usage itself
  const char* member;
  TokenClass token_class;
  bool has_base_rate = true;
};

constexpr std::array<AnthropicTokenType, 5> kAnthropicTokenTypes = {{
    {"uncached_input_tokens", "", "uncached_input_tokens", kInputTokens},
    {"cache_read_input_tokens", "", "cache_read_input_tokens", kCachedTokens},
    {"cache_creation.ephemeral_5m_input_tokens", "cache_creation", "ephemeral_5m_input_tokens", kCacheWriteTokens},
    {"cache_creation.ephemeral_1h_input_tokens", "cache_creation", "ephemeral_1h_input_tokens", kCacheWriteTokens,
     /*has_base_rate=*/false},
    {"output_tokens", "", "output_tokens", kOutputTokens},
}};

// Returns the text by which a row of the costs finds its row of the usage.
std::string AnthropicRowIdOf(const nlohmann::json& row) {
  std::string id = absl::StrCat(TimeAt(row, "starting_at").value_or(0));
  for (const char* const dimension : kAnthropicDimensions) {
    absl::StrAppend(&id, "\n", TextAt(JsonAt(row, "group"), dimension));
  }
  return id;
}

bool HasAnthropicBaseRate(const nlohmann::json& group) {
  const std::string tier = TextAt(group, "service_tier");
  const bool is_long = TextAt(group, "context_window").starts_with("200k");
  return (tier.empty() || tier == "standard") && !is_long && TextAt(group, "speed") != "fast";
}

absl::StatusOr<BillLine> AnthropicLineOf(const nlohmann::json& row, const nlohmann::json& usage) {
  constexpr double kCentsPerDollar = 100;
  const std::optional<int64_t> start_s = TimeAt(row, "starting_at");
  if (!start_s.has_value()) {
    return UnexpectedResponse("a row has no time");
  }
  const nlohmann::json& group = JsonAt(row, "group");
  BillLine line{.day = *start_s / kSecondsPerDay, .model = TextAt(group, "model")};
  if (const std::string key_id = TextAt(group, "api_key_id"); !key_id.empty()) {
    line.key_id = key_id;
  }
  AURORA_ASSIGN_OR_RETURN(line.usd, DollarsAt(JsonAt(row, "cost"), "amount", kCentsPerDollar));
  AURORA_ASSIGN_OR_RETURN(line.list_usd, DollarsAt(JsonAt(row, "cost"), "list_amount", kCentsPerDollar));

  for (const AnthropicTokenType& type : kAnthropicTokenTypes) {
    const nlohmann::json& counts = *type.parent == '\0' ? usage : JsonAt(usage, type.parent);
    const double tokens = NumberAt(counts, type.member).value_or(0);
    if (TextAt(group, "token_type") == type.name && tokens > 0) {
      line.token_class = type.token_class;
      line.tokens = tokens;
      line.has_base_rate = type.has_base_rate && HasAnthropicBaseRate(group);
    }
  }
  return line;
}

absl::Status ReadAnthropicCosts(const VendorApi& api, const DayRange& days, Bill& bill) {
  std::string query = absl::StrCat("?starting_at=", DateOfDay(days.first), "T00:00:00Z&ending_at=", DateOfDay(days.end),
                                   "T00:00:00Z&time_bucket_width=1d&order_by=time&order=asc&limit=1000");
  for (const char* const dimension : kAnthropicDimensions) {
    absl::StrAppend(&query, "&group_by%5B%5D=", dimension);
  }
  const auto note_refresh = [&bill](const nlohmann::json& page) {
    if (const std::optional<int64_t> time_s = TimeAt(page, "data_refreshed_at"); time_s.has_value()) {
      bill.refreshed_at_s = std::min(*time_s, bill.refreshed_at_s.value_or(*time_s));
    }
  };

  std::map<std::string, nlohmann::json> usage;
  const auto add_usage = [&](const nlohmann::json& page) {
    note_refresh(page);
    for (const nlohmann::json& row : JsonAt(page, "data")) {
      usage[AnthropicRowIdOf(row)] = JsonAt(row, "usage");
    }
    return absl::OkStatus();
  };
  AURORA_RETURN_IF_ERROR(api.EachPage("/v1/organizations/analytics/usage" + query, kReportPaging, add_usage));

  const auto add_costs = [&](const nlohmann::json& page) -> absl::Status {
    note_refresh(page);
    for (const nlohmann::json& row : JsonAt(page, "data")) {
      AURORA_ASSIGN_OR_RETURN(BillLine line, AnthropicLineOf(row, usage[AnthropicRowIdOf(row)]));
      bill.lines.push_back(std::move(line));
    }
    return absl::OkStatus();
  };
  query += "&group_by%5B%5D=cost_type&group_by%5B%5D=token_type";
  return api.EachPage("/v1/organizations/analytics/cost" + query, kReportPaging, add_costs);
}

}  // namespace

absl::StatusOr<Bill> ReadAnthropicBill(const VendorApi& api, const DayRange& days) {
  Bill bill;
  const absl::Status read = ReadAnthropicCosts(api, days, bill);
  if (absl::IsInvalidArgument(read)) {
    return InvalidArgument(absl::StrCat(
        read.message(), "; Anthropic has no costs before 2026, older than 456 days, or of organizations with HIPAA"));
  }
  AURORA_RETURN_IF_ERROR(read);

  const auto add_keys = [&bill](const nlohmann::json& page) {
    for (const nlohmann::json& key : JsonAt(page, "data")) {
      bill.keys.push_back({TextAt(key, "id"), TextAt(key, "name"), TextAt(key, "partial_key_hint")});
    }
    return absl::OkStatus();
  };
  const absl::Status listed = api.EachPage("/v1/organizations/api_keys?limit=1000", {"last_id", "after_id"}, add_keys);
  bill.lists_keys = !absl::IsPermissionDenied(listed);
  AURORA_RETURN_IF_ERROR(bill.lists_keys ? listed : absl::OkStatus());
  return bill;
}

}  // namespace aurora::ctl::reconcile
