#include "tools/aurora-ctl/reconcile/statement.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tools/aurora-ctl/output.h"

namespace aurora::ctl::reconcile {
namespace {

using Json = nlohmann::ordered_json;

struct CauseText {
  const char* name;
  const char* detail;
};

CauseText TextOfCause(const Finding& finding) {
  switch (finding.cause) {
    case Cause::kOtherKey:
      return {"other_key", finding.keys == kNoKey ? "bypassed the gateway, without an API key"
                                                  : "bypassed the gateway, on a key that is not matched to Aurora"};
    case Cause::kOwnKey:
      return {"own_key", "bypassed the gateway, on Aurora's key, which may have leaked"};
    case Cause::kDiscount:
      return {"discount", "the vendor's discount is not the stored multiplier"};
    case Cause::kWrongPrice:
      return {"wrong_price", "the vendor has another price for the same tokens"};
    case Cause::kEstimatedPrice:
      return {"estimated_price", "Aurora has no price for this model"};
    case Cause::kNotRepriced:
      return {"not_repriced", "the stored price is right, but these requests have an earlier one"};
    case Cause::kEstimatedUsage:
      return {"estimated_usage", "Aurora has estimated the tokens of interrupted requests"};
    case Cause::kLostUsage:
      return {"lost_usage", "Aurora lacks some requests; if no node failed then, check the key"};
    case Cause::kUnexplained:
      break;
  }
  if (finding.nano_usd_by_day.empty()) {
    return {"unexplained", "the sum of many small differences"};
  }
  return {"unexplained", finding.nano_usd < 0 ? "Aurora has recorded more than the vendor has billed"
                                              : "charges without a count of tokens"};
}

double UsdOfNano(int64_t nano_usd) {
  return static_cast<double>(nano_usd) / 1e9;
}

Json JsonOfFinding(const Finding& finding, const std::vector<VendorKey>& keys) {
  Json days = Json::array();
  for (const auto& [day, nano_usd] : finding.nano_usd_by_day) {
    days.push_back({{"day", DateOfDay(day)}, {"usd", UsdOfNano(nano_usd)}, {"nano_usd", nano_usd}});
  }
  const auto key = std::ranges::find(keys, finding.keys, &VendorKey::id);
  const CauseText text = TextOfCause(finding);
  return {{"cause", text.name},
          {"model", finding.model},
          {"key_id", finding.keys},
          {"key_name", key == keys.end() ? "" : key->name},
          {"first_day", days.empty() ? Json("") : days.front()["day"]},
          {"last_day", days.empty() ? Json("") : days.back()["day"]},
          {"usd", UsdOfNano(finding.nano_usd)},
          {"nano_usd", finding.nano_usd},
          {"detail", text.detail},
          {"commands", finding.commands},
          {"days", days}};
}

Json JsonOfStatement(const Statement& statement) {
  const Reconciliation& result = statement.result;
  Json body = {{"vendor", statement.vendor},
               {"first_day", statement.days.empty() ? "" : DateOfDay(statement.days.first)},
               {"last_day", statement.days.empty() ? "" : DateOfDay(statement.days.end - 1)},
               {"providers", statement.providers}};
  const auto add_amount = [&body](const std::string& name, int64_t nano_usd) {
    body[name + "_usd"] = UsdOfNano(nano_usd);
    body[name + "_nano_usd"] = nano_usd;
  };
  add_amount("billed", result.billed_nano_usd);
  add_amount("recorded", result.recorded_nano_usd);
  add_amount("difference", result.billed_nano_usd - result.recorded_nano_usd);
  add_amount("within_tolerance", result.within_tolerance_nano_usd);

  body["findings"] = Json::array();
  for (const Finding& finding : result.findings) {
    body["findings"].push_back(JsonOfFinding(finding, statement.keys));
  }
  body["commands"] = result.commands;
  body["missing_nodes"] = statement.missing_nodes;
  body["notes"] = result.notes;
  return body;
}

Json RowsOfStatement(const Statement& statement, const Json& findings, Format format) {
  Json rows = Json::array();
  for (size_t i = 0; i < findings.size(); ++i) {
    Json row = findings[i];
    row["commands"] = absl::StrJoin(statement.result.findings[i].commands, " && ");
    if (!statement.by_day || row["days"].empty()) {
      rows.push_back(std::move(row));
      continue;
    }
    row.erase("days");
    for (const Json& day : findings[i]["days"]) {
      row.update(day);
      rows.push_back(row);
    }
  }

  // People need no row for less than a cent.
  const int64_t rest = statement.result.within_tolerance_nano_usd;
  const int64_t shown_from = format == Format::kCsv ? 1 : 10'000'000;
  if (std::abs(rest) >= shown_from) {
    rows.push_back({{"cause", "within_tolerance"}, {"usd", UsdOfNano(rest)}, {"nano_usd", rest}});
  }
  return rows;
}

std::vector<Column> ColumnsOfStatement(const Statement& statement) {
  std::vector<Column> columns = {{"CAUSE", "cause"}, {"MODEL", "model"}, {"KEY", "key_id"}, {"KEY-NAME", "key_name"}};
  if (statement.by_day) {
    columns.push_back({"DAY", "day"});
  } else {
    columns.insert(columns.end(), {{"FROM", "first_day"}, {"TO", "last_day"}});
  }
  columns.insert(columns.end(), {{"USD", "usd"},
                                 {"NANO-USD", "nano_usd", /*wide=*/true},
                                 {"DETAIL", "detail"},
                                 {"COMMANDS", "commands", /*wide=*/true}});
  return columns;
}

std::string HeadlineOf(const Statement& statement) {
  const Reconciliation& result = statement.result;
  const auto in_cents = [](int64_t nano_usd) { return Dollars(std::round(UsdOfNano(nano_usd) * 100) / 100); };
  return absl::StrCat(DateOfDay(statement.days.first), " to ", DateOfDay(statement.days.end - 1), ": ",
                      statement.vendor, " billed ", in_cents(result.billed_nano_usd), ", Aurora recorded ",
                      in_cents(result.recorded_nano_usd), " for ", absl::StrJoin(statement.providers, ", "),
                      "; difference ", in_cents(result.billed_nano_usd - result.recorded_nano_usd));
}

}  // namespace

void PrintStatement(Session& session, const Statement& statement) {
  for (const std::string& note : statement.result.notes) {
    session.err << "note: " << Cell(note) << "\n";
  }
  const Json body = JsonOfStatement(statement);
  const Json rows = RowsOfStatement(statement, body["findings"], session.format);
  if (!PrintsTables(session)) {
    Print(session.out, session.format, body, rows, ColumnsOfStatement(statement));
    return;
  }
  if (statement.days.empty()) {
    return;
  }

  session.out << Cell(HeadlineOf(statement)) << "\n\n";
  if (statement.result.findings.empty()) {
    session.out << "No findings.\n";
    return;
  }
  Print(session.out, session.format, body, rows, ColumnsOfStatement(statement));
  if (!statement.result.commands.empty()) {
    session.out << "\nTo correct Aurora's costs, run:\n";
    for (const std::string& command : statement.result.commands) {
      session.out << "  " << Cell(command) << "\n";
    }
  }
}

}  // namespace aurora::ctl::reconcile
