// What the reports of usage, teams and people share: their pages, order and costs. Thread: one.
#pragma once

#include <string>

#include "tools/aurora-ctl/session.h"

namespace aurora::ctl {

// The value of --period as the node takes it.
std::string PeriodOf(const std::string& flag);

// A cost that nobody knows must not look like 0. A spreadsheet gets an empty cell, so that the column can be summed.
nlohmann::ordered_json Unpriced(Format format);
// Sets `cost_usd`. A table marks a total with estimated or missing prices; a spreadsheet has columns for those.
void ShowCost(Format format, nlohmann::ordered_json& row);
void AddDollarsOfBudget(nlohmann::ordered_json& budget);
// Adds the cost and the budget of each key, team or person in dollars.
nlohmann::ordered_json WithDollars(Format format, nlohmann::ordered_json rows);

// As the node sorts: texts in any case, and rows without the field last.
void SortRows(const std::string& sort, nlohmann::ordered_json& rows);

struct ReportOrder {
  const char* rows;        // the field of the response
  const char* by_default;  // the node's order
  const char* stable;      // an order that traffic does not change
};

// Traffic reorders the rows between two pages, which would list some twice and omit others. So a report of several
// pages is read in a stable order, and sorted here.
grpc::Status ReadReport(Session& session, const ReportOrder& order, const google::protobuf::Message& request,
                        google::protobuf::Message* response, nlohmann::ordered_json* body);

}  // namespace aurora::ctl
