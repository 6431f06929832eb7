#include "tools/aurora-ctl/traffic/report.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "shared/base/lower_case.h"
#include "shared/protojson/protojson.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

// Not every report has the amount.
std::string EstimatedPart(const Json& row) {
  const double nano_usd = row.value("estimated_cost_nano_usd", 0.0);
  if (row.value("estimated", Json()) == row.value("requests", Json())) {
    return " (estimated)";
  }
  return nano_usd > 0 ? " (" + Dollars(nano_usd / 1e9) + " estimated)" : " (partly estimated)";
}

}  // namespace

Json Unpriced(Format format) {
  return format == Format::kCsv ? Json() : Json("unpriced");
}

void ShowCost(Format format, Json& row) {
  const double usd = row["cost_nano_usd"].get<double>() / 1e9;
  const int64_t estimated = row.value("estimated", int64_t{0});
  if (row["unpriced"] != 0 && usd == 0) {
    row["cost_usd"] = Unpriced(format);
  } else if (format == Format::kCsv || (estimated == 0 && row["unpriced"] == 0)) {
    row["cost_usd"] = usd;
  } else {
    row["cost_usd"] =
        Dollars(usd) + (estimated > 0 ? EstimatedPart(row) : "") + (row["unpriced"] != 0 ? "+unpriced" : "");
  }
}

void AddDollarsOfBudget(Json& budget) {
  for (const std::string amount : {"max", "left", "forecast"}) {
    if (budget.contains(amount) && budget[amount].is_number()) {
      budget[amount + "_usd"] = budget[amount].get<double>() / 1e6;
    }
  }
}

std::string PeriodOf(const std::string& flag) {
  return flag.empty() || absl::ascii_isdigit(static_cast<unsigned char>(flag.front()))
             ? flag
             : absl::StrReplaceAll(absl::AsciiStrToLower(flag), {{"-", "_"}, {" ", "_"}});
}

Json WithDollars(Format format, Json rows) {
  for (Json& row : rows) {
    ShowCost(format, row);
    AddDollarsOfBudget(row["budget"]);
  }
  return rows;
}

void SortRows(const std::string& sort, Json& rows) {
  const bool descending = sort.starts_with('-');
  const Json::json_pointer field("/" + absl::StrReplaceAll(sort.substr(descending ? 1 : 0), {{".", "/"}}));
  std::vector<std::pair<Json, size_t>> keys;
  for (const Json& row : rows) {
    Json key = row.contains(field) && row[field] != "" ? row[field] : Json();
    key = key.is_string() ? Json(Utf8ToLower(key.get<std::string>())) : key.is_array() ? Json(key.size()) : key;
    keys.emplace_back(std::move(key), keys.size());
  }
  std::stable_sort(keys.begin(), keys.end(), [descending](const auto& a, const auto& b) {
    return a.first.is_null() != b.first.is_null() ? b.first.is_null()
           : descending                           ? b.first < a.first
                                                  : a.first < b.first;
  });
  Json sorted = Json::array();
  for (const auto& [key, index] : keys) {
    sorted.push_back(std::move(rows[index]));
  }
  rows = std::move(sorted);
}

grpc::Status ReadReport(Session& session, const ReportOrder& order, const google::protobuf::Message& request,
                        google::protobuf::Message* response, Json* body) {
  constexpr int kPageMax = 1000;
  const ListFlags asked = session.list;
  const bool one_page = asked.limit > 0 && asked.limit <= kPageMax;
  session.list.limit = one_page ? asked.limit : kPageMax;
  grpc::Status status = session.List(request, response);
  *body = protojson::ToJson(*response);
  if (status.ok() && !one_page && !body->value("next_page_token", "").empty()) {
    session.list = {asked.search, order.stable, 0};
    response->Clear();
    status = session.List(request, response);
    *body = protojson::ToJson(*response);
    Json& rows = (*body)[order.rows];
    SortRows(asked.sort.empty() ? order.by_default : asked.sort, rows);
    if (asked.limit > 0 && std::cmp_greater(rows.size(), asked.limit)) {
      rows.erase(rows.begin() + asked.limit, rows.end());
    }
  }
  session.list = asked;
  return status;
}

}  // namespace aurora::ctl
