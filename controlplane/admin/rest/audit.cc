// The routes of the audit log: who did what, on all nodes.
#include <array>
#include <limits>

#include <nlohmann/json.hpp>

#include "controlplane/admin/rest/routes.h"
#include "shared/json/parse.h"

namespace aurora::admin::rest {
namespace {

using http::Method;
using Json = nlohmann::ordered_json;

std::string ParameterOf(const Call& call, const char* name) {
  const auto found = call.query.find(name);
  return found == call.query.end() ? "" : found->second;
}

absl::Status ReadChanges(const Call& call, v1::ListAuditRequest* request) {
  int64_t before = 0;
  AURORA_RETURN_IF_ERROR(ReadQuery(call, request));
  AURORA_RETURN_IF_ERROR(Number(call, "before_seq", std::numeric_limits<int64_t>::max(), &before));
  request->set_before_seq(before);
  return absl::OkStatus();
}

// NOLINTBEGIN(performance-unnecessary-value-param): the table of routes wants this signature
void ListChanges(Call call) {
  v1::ListAuditRequest request;
  if (const absl::Status status = ReadChanges(call, &request); !status.ok()) {
    Fail(call, status);
    return;
  }
  Show(call, request);
}

// The values are objects here. One that was cut because of its length stays a text.
void GetChange(Call call) {
  v1::GetAuditRequest request;
  int64_t seq = 0;
  if (!absl::SimpleAtoi(Absl(call.id), &seq) || seq < 1) {
    Fail(call, InvalidArgument("seq: \"" + call.id.substr(0, 60) + "\" is not the number of an entry"));
    return;
  }
  request.set_seq(seq);
  request.set_node_id(ParameterOf(call, "node_id"));
  Run<v1::GetAuditRequest, v1::GetAuditResponse>(call, request, [](const v1::GetAuditResponse& answer) {
    Json body = protojson::ToJson(answer);
    for (const char* member : {"before", "after"}) {
      const Json value = ParseOrderedJson(body[member].get<std::string>());
      if (value.is_object() || body[member] == "") {
        body[member] = value.is_object() ? value : Json(nullptr);
      }
    }
    return JsonResponse(200, body);
  });
}

void VerifyChanges(Call call) {
  v1::VerifyAuditRequest request;
  request.set_node_id(ParameterOf(call, "node_id"));
  Show(call, request);
}
// NOLINTEND(performance-unnecessary-value-param)

constexpr std::array kAuditRoutes = {
    Route{Method::kGet,
          "audit/log",
          "before_seq page_size page_token node_id actor kind id since until search with_changes",
          ListChanges,
          {"ListAudit"}},
    Route{Method::kGet, "audit/log/:seq", "node_id", GetChange, {"GetAudit"}},
    Route{Method::kGet, "audit/verify", "node_id", VerifyChanges, {"VerifyAudit"}},
};

}  // namespace

std::span<const Route> AuditRoutes() {
  return kAuditRoutes;
}

}  // namespace aurora::admin::rest
