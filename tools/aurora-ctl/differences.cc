#include "tools/aurora-ctl/differences.h"

#include <utility>

#include "shared/json/parse.h"
#include "shared/policyfile/form.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/plans/review.h"
#include "tools/aurora-ctl/plans/text.h"
#include "tools/aurora-ctl/undescribed.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

void PrintChanges(const Session& session, const Json& rows) {
  for (const Json& row : rows) {
    const std::string label = row.contains("label") ? " (" + Cell(row["label"]) + ")" : "";
    session.out << row["kind"].get<std::string>() << " " << Cell(row["name"]) << label << ": " << ResultText(row)
                << "\n";
    for (const Json& change : row["changes"]) {
      session.out << "  " << change["field"].get<std::string>() << ": " << Shown(change["before"]) << " -> "
                  << Shown(change["after"]) << "\n";
    }
    if (row["result"] == "changed" && row["changes"].empty()) {
      session.out << "  a secret\n";
    }
  }
}

Json ChangesIn(const v1::AppliedDocument& document) {
  Json changes = Json::array();
  const Json before = ParseOrderedJson(document.before());
  const Json after = ParseOrderedJson(document.after());
  if (before.is_object() && after.is_object()) {
    for (const policyfile::Change& change : policyfile::ChangesOf(before, after)) {
      Json row;
      row["field"] = change.field;
      row["before"] = change.before;
      row["after"] = change.after;
      changes.push_back(std::move(row));
    }
  }
  return changes;
}

// Also prints the warnings.
Json DifferencesIn(const Session& session, const Source& source, const v1::ApplyResponse& response) {
  Json rows = Json::array();
  for (int i = 0; i < response.documents_size(); ++i) {
    const v1::AppliedDocument& document = response.documents(i);
    for (const std::string& warning : document.warnings()) {
      PrintWarning(session, TitleOf(source, response, i), warning);
    }
    if (document.result() != "unchanged" || document.adopted()) {
      Json row;
      row["kind"] = document.kind();
      row["name"] = document.name();
      row["result"] = document.result();
      row["changes"] = ChangesIn(document);
      if (document.adopted() || document.undescribed()) {
        row[document.adopted() ? "adopted" : "undescribed"] = true;
      }
      if (document.has_label()) {
        row["label"] = document.label();
      }
      rows.push_back(std::move(row));
    }
  }
  return rows;
}

}  // namespace

std::string Title(const policyfile::Document& document) {
  return document.kind + " " + document.name;
}

std::string TitleOf(const Source& source, const v1::ApplyResponse& response, int index) {
  const auto at = static_cast<size_t>(index);
  const v1::AppliedDocument& row = response.documents(index);
  return at < source.documents.size() ? Title(source.documents[at]) : row.kind() + " " + row.name();
}

void PrintWarning(const Session& session, const std::string& title, const std::string& warning) {
  session.err << "aurora-ctl: " << title << ": " << warning << "\n";
}

std::string ResultText(const Json& row) {
  const std::string result = row["result"].get<std::string>();
  if (row.contains("adopted")) {
    return result == "unchanged" ? "adopted" : result + ", adopted";
  }
  return row.contains("undescribed") ? result + ", because no file describes it" : result;
}

int PrintDiff(Session& session, const Source& source, const v1::ApplyRequest& request,
              const v1::ApplyResponse& response) {
  const Json rows = DifferencesIn(session, source, response);
  v1::PlanChangeResponse plan;
  const grpc::Status planned = WantsPlan(session) ? FetchPlan(session, request, &plan) : grpc::Status::CANCELLED;
  if (PrintsTables(session)) {
    PrintChanges(session, rows);
    if (planned.ok() && !rows.empty()) {
      PrintPlan(session.out << "\n", plan);
    }
    session.out.flush();
    PrintUndescribed(session, response.undescribed());
  } else {
    Json body;
    body["differences"] = rows;
    body["secrets_not_compared"] = source.unread;
    if (response.has_undescribed()) {
      body["undescribed"] = protojson::ToJson(response.undescribed());
    }
    if (planned.ok()) {
      body["plan"] = protojson::ToJson(plan);
    }
    Print(session.out, session.format, body, rows, {});
  }
  for (const std::string& secret : source.unread) {
    session.Fail(kOk, "secret not compared: " + Cell(secret));
  }
  const int code = CheckPlan(session, planned, plan);
  return code != kOk || rows.empty() ? code : kDiff;
}

}  // namespace aurora::ctl
