// Reads OpenAI's costs, and the keys of all projects.
#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "shared/base/status.h"
#include "shared/http/url.h"
#include "tools/aurora-ctl/reconcile/vendors.h"

namespace aurora::ctl::reconcile {
namespace {

constexpr Paging kOpenAiListPaging = {"last_id", "after"};

std::optional<TokenClass> OpenAiTokenClassOf(const std::string& type) {
  if (type == "input" || type == "total") {
    return kInputTokens;
  }
  if (type == "input_cached") {
    return kCachedTokens;
  }
  if (type.starts_with("input_cache_write")) {
    return kCacheWriteTokens;
  }
  return type == "output" ? std::optional(kOutputTokens) : std::nullopt;
}

// Only the name of a line item shows its service tier or modality.
bool HasOpenAiBaseRate(const nlohmann::json& result) {
  constexpr std::array kOtherRates = {"batch", "priority", "flex", "fast", "scale", "long", "audio", "image", "12h"};
  const std::string name = absl::StrReplaceAll(TextAt(result, "line_item"), {{TextAt(result, "model"), ""}});
  const std::string words = absl::AsciiStrToLower(name + TextAt(result, "token_type"));
  return std::ranges::none_of(kOtherRates, [&words](const char* word) { return words.contains(word); });
}

absl::StatusOr<BillLine> OpenAiLineOf(const nlohmann::json& result, int64_t day) {
  BillLine line{.day = day, .model = TextAt(result, "model"), .has_base_rate = HasOpenAiBaseRate(result)};
  if (const std::string key_id = TextAt(result, "api_key_id"); !key_id.empty()) {
    line.key_id = key_id;
  }
  if (const nlohmann::json& amount = JsonAt(result, "amount"); !JsonAt(amount, "value").is_null()) {
    AURORA_ASSIGN_OR_RETURN(line.usd, DollarsAt(amount, "value", /*per_dollar=*/1));
  }
  if (const nlohmann::json& listed = JsonAt(result, "list_amount"); !listed.is_null()) {
    AURORA_ASSIGN_OR_RETURN(line.list_usd, DollarsAt(listed, "value", /*per_dollar=*/1));
  }

  const std::string unit = TextAt(result, "quantity_unit");
  const double quantity = NumberAt(result, "quantity").value_or(0);
  if (quantity > 0 && (unit == "tokens" || unit == "1000_tokens")) {
    line.token_class = OpenAiTokenClassOf(TextAt(result, "token_type"));
    line.tokens = unit == "tokens" ? quantity : 1000 * quantity;
  }
  return line;
}

absl::Status AddOpenAiCosts(const nlohmann::json& page, Bill& bill) {
  for (const nlohmann::json& bucket : JsonAt(page, "data")) {
    const nlohmann::json& start = JsonAt(bucket, "start_time");
    if (!start.is_number_integer() || !JsonAt(bucket, "results").is_array()) {
      return UnexpectedResponse("a bucket has no time or no results");
    }
    for (const nlohmann::json& result : JsonAt(bucket, "results")) {
      AURORA_ASSIGN_OR_RETURN(BillLine line, OpenAiLineOf(result, start.get<int64_t>() / kSecondsPerDay));
      bill.lines.push_back(std::move(line));
    }
  }
  return absl::OkStatus();
}

absl::Status ReadOpenAiKeys(const VendorApi& api, Bill& bill) {
  std::vector<std::pair<std::string, bool>> projects;  // with whether it is archived
  const auto add_projects = [&projects](const nlohmann::json& page) {
    for (const nlohmann::json& project : JsonAt(page, "data")) {
      projects.emplace_back(TextAt(project, "id"), TextAt(project, "status") == "archived");
    }
    return absl::OkStatus();
  };
  AURORA_RETURN_IF_ERROR(
      api.EachPage("/v1/organization/projects?limit=100&include_archived=true", kOpenAiListPaging, add_projects));

  const auto add_keys = [&bill](const nlohmann::json& page) {
    for (const nlohmann::json& key : JsonAt(page, "data")) {
      bill.keys.push_back({TextAt(key, "id"), TextAt(key, "name"), TextAt(key, "redacted_value")});
    }
    return absl::OkStatus();
  };
  for (const auto& [id, is_archived] : projects) {
    const std::string target = absl::StrCat("/v1/organization/projects/", http::PercentEncoded(id),
                                            "/api_keys?limit=100&status=all&owner_project_access=any");
    const absl::Status status = api.EachPage(target, kOpenAiListPaging, add_keys);
    const bool is_closed = is_archived && (absl::IsInvalidArgument(status) || absl::IsNotFound(status));
    AURORA_RETURN_IF_ERROR(is_closed ? absl::OkStatus() : status);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Bill> ReadOpenAiBill(const VendorApi& api, const DayRange& days) {
  Bill bill;
  const std::string target = absl::StrCat(
      "/v1/organization/costs?start_time=", days.first * kSecondsPerDay, "&end_time=", days.end * kSecondsPerDay,
      "&bucket_width=1d&limit=31&group_by%5B%5D=api_key_id&group_by%5B%5D=line_item");
  const auto add_costs = [&bill](const nlohmann::json& page) { return AddOpenAiCosts(page, bill); };
  AURORA_RETURN_IF_ERROR(api.EachPage(target, kReportPaging, add_costs));

  const absl::Status listed = ReadOpenAiKeys(api, bill);
  bill.lists_keys = !absl::IsPermissionDenied(listed);
  AURORA_RETURN_IF_ERROR(bill.lists_keys ? listed : absl::OkStatus());
  return bill;
}

}  // namespace aurora::ctl::reconcile
