// Commands for costs: past usage computed anew, and the model catalog.
#include <algorithm>
#include <ctime>
#include <optional>

#include "shared/base/status.h"
#include "shared/catalog/catalog.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/catalog.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/times.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

// "2.5 / 10": input and output of today's price.
std::string PriceText(const v1::CatalogModel& model) {
  const v1::PricingSpec* const price = catalog::PriceAt(model, std::time(nullptr));
  return price == nullptr ? "-" : Json(price->input_per_mtok()).dump() + " / " + Json(price->output_per_mtok()).dump();
}

// Each node has the requests that it served. One answers for itself alone if --node names it.
std::vector<std::string> NodesWithUsage(Session& session) {
  v1::ListNodesResponse list;
  if (!session.client->node().empty() || !session.Call(v1::ListNodesRequest(), &list).ok()) {
    return {session.client->node()};
  }
  std::vector<std::string> out;
  for (const v1::ClusterNode& node : list.nodes()) {
    if (node.role() != "guest" && node.role() != "witness" && node.status() != "left") {
      out.push_back(node.node_id());
    }
  }
  return out.empty() ? std::vector<std::string>{""} : out;
}

grpc::Status Reprice(Session& session, v1::RepriceUsageRequest request, v1::RepriceUsageResponse* total) {
  v1::RepriceUsageResponse page;
  do {
    if (grpc::Status status = session.Call(request, &page); !status.ok()) {
      return status;
    }
    total->set_requests(total->requests() + page.requests());
    total->set_changed(total->changed() + page.changed());
    total->set_without_price(total->without_price() + page.without_price());
    total->set_before_nano_usd(total->before_nano_usd() + page.before_nano_usd());
    total->set_after_nano_usd(total->after_nano_usd() + page.after_nano_usd());
    request.set_page_token(page.next_page_token());
    if (!page.next_page_token().empty()) {
      session.err << "repriced " << total->requests() << " requests so far\n";
    }
  } while (!page.next_page_token().empty());
  return grpc::Status::OK;
}

// What the usage report has for the range of a repricing. Absent: it cannot be computed.
std::optional<int64_t> ReportedCost(Session& session, const v1::RepriceUsageRequest& range) {
  v1::GetUsageSummaryRequest request;
  *request.mutable_since() = range.since();
  if (range.has_until()) {
    *request.mutable_until() = range.until();
  }
  request.set_node_id(session.client->node());
  v1::GetUsageSummaryResponse report;
  return session.Call(request, &report).ok() ? std::optional(report.total().cost_nano_usd()) : std::nullopt;
}

}  // namespace

int UsageReprice(Session& session, const std::string& since, const std::string& until) {
  v1::RepriceUsageRequest request;
  const absl::StatusOr<TimeRange> range = ReadTimeRange(since, until, session.err);
  if (!range.ok()) {
    return session.Fail(kUsage, Std(range.status().message()));
  }
  range->CopyTo(request);
  v1::RepriceUsageResponse total;
  int code = kOk;
  // Before the repricing, so that requests which end meanwhile do not pass for missing ones.
  const std::optional<int64_t> reported = ReportedCost(session, request);
  const std::vector<std::string> nodes = NodesWithUsage(session);
  for (const std::string& node : nodes) {
    session.client->UseNode(node);
    if (const grpc::Status status = Reprice(session, request, &total); !status.ok()) {
      const int failed = session.Fail(status);
      if (nodes.size() == 1) {
        return failed;
      }
      session.err << "aurora-ctl: the costs on " << node << " are unchanged\n";
      code = kPartial;
    }
  }
  Json body = protojson::ToJson(total);
  body.erase("next_page_token");
  Json row = body;
  if (reported.has_value()) {
    const int64_t missed = std::max<int64_t>(*reported - total.before_nano_usd(), 0);
    body["not_repriced_nano_usd"] = missed;
    row["not_repriced"] = static_cast<double>(missed) / 1e9;
  }
  row["before"] = static_cast<double>(total.before_nano_usd()) / 1e9;
  row["after"] = static_cast<double>(total.after_nano_usd()) / 1e9;
  Print(session.out, session.format, body, Json::array({row}),
        {{"REQUESTS", "requests"},
         {"CHANGED", "changed"},
         {"WITHOUT-PRICE", "without_price"},
         {"BEFORE-USD", "before"},
         {"AFTER-USD", "after"},
         {"NOT-REPRICED-USD", "not_repriced"}});
  return code;
}

int CatalogShow(Session& session, const std::string& name) {
  v1::GetCatalogModelRequest request;
  request.set_name(name);
  v1::GetCatalogModelResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  auto rows = Json::array();
  for (const v1::CatalogMatch& match : response.matches()) {
    Json row = protojson::ToJson(match.model());
    row["service"] = match.service();
    row["from"] = match.stored() ? "stored" : "built in";
    row["price"] = PriceText(match.model());
    rows.push_back(std::move(row));
  }
  Print(session.out, session.format, protojson::ToJson(response), rows,
        {{"SERVICE", "service"},
         {"MODEL", "id"},
         {"INPUT-MAX", "context_window"},
         {"OUTPUT-MAX", "max_output_tokens"},
         {"USD/MTOK", "price"},
         {"FROM", "from"},
         {"TAKES", "input_modalities", true},
         {"REASONING", "reasoning_levels", true}});
  return kOk;
}

}  // namespace aurora::ctl
