// GET attention and GET quota-usage, each of which combines several calls of the admin API.
#include <array>

#include "controlplane/admin/handlers/traffic/attention.h"
#include "controlplane/admin/handlers/traffic/quota_usage.h"
#include "controlplane/admin/rest/routes.h"

namespace aurora::admin::rest {
namespace {

template <class Response>
Reply<Response> AsJson(const Call& call) {
  return [call](const absl::StatusOr<Response>& response) {
    call.finish(response.ok() ? JsonResponse(200, protojson::ToJson(*response)) : call.error(response.status()));
  };
}

void ShowAttention(Call call) {  // NOLINT(performance-unnecessary-value-param): the signature of Route::run
  call.handlers->attention().Read(call.caller, AsJson<v1::GetAttentionResponse>(call));
}

void ShowQuotaUsage(Call call) {  // NOLINT(performance-unnecessary-value-param): the signature of Route::run
  ReadQuotaUsage(*call.handlers, call.caller, AsJson<v1::GetQuotaUsageResponse>(call));
}

constexpr std::array kOverviewRoutes = {
    Route{http::Method::kGet,
          "attention",
          "",
          ShowAttention,
          {.patch = R"({"operationId": "GetAttention"})", .response = "GetAttentionResponse"}},
    Route{http::Method::kGet,
          "quota-usage",
          "",
          ShowQuotaUsage,
          {.patch = R"({"operationId": "GetQuotaUsage"})", .response = "GetQuotaUsageResponse"}},
};

}  // namespace

std::span<const Route> OverviewRoutes() {
  return kOverviewRoutes;
}

}  // namespace aurora::admin::rest
