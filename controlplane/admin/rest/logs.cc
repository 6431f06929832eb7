// The routes of recorded data: usage, events, the audit log.
#include <array>
#include <limits>
#include <utility>

#include "controlplane/admin/rest/routes.h"
#include "shared/protojson/dates.h"

namespace aurora::admin::rest {
namespace {

using http::Method;

void Summary(const Call& call, const std::string& group_by) {
  v1::GetUsageSummaryRequest request;
  request.set_group_by(group_by);
  if (const absl::Status status = ReadQuery(call, &request); !status.ok()) {
    Fail(call, status);
    return;
  }
  Show(call, request);
}

// The summary under the names of its usual groups.
void UsageDaily(Call call) { Summary(call, "day"); }
void UsageModels(Call call) { Summary(call, "model"); }
void UsageUserPaths(Call call) { Summary(call, "user_path"); }

void Events(Call call) {
  v1::ListEventsRequest request;
  int64_t last = 0;
  int64_t after = 0;
  absl::Status status = Number(call, "last", 1000, &last);
  if (status.ok() && last > 0 && call.query.contains("after_seq")) {
    status = InvalidArgument("last: not together with after_seq");
  }
  status.Update(Number(call, "after_seq", std::numeric_limits<int64_t>::max(), &after));
  status.Update(ReadQuery(call, &request));
  if (!status.ok()) {
    Fail(call, status);
    return;
  }
  request.set_after_seq(last > 0 ? -last : after);
  request.set_page_size(last > 0 ? static_cast<int32_t>(last) : request.page_size());
  Show(call, request);
}

void CatalogModel(Call call) {
  v1::GetCatalogModelRequest request;
  const auto name = call.query.find("name");
  request.set_name(name == call.query.end() ? "" : name->second);
  Show(call, request);
}

constexpr const char* kFilter =
    "since until period auth_key_id user_path provider model alias session tag errors node_id person";

// The secret is in the body, because URLs get into logs.
void FindSecret(Call call) {  // NOLINT(performance-unnecessary-value-param): the signature of Route::run
  if (v1::ListFoundSecretsRequest request; OptionalBody(call, &request)) {
    const bool is_empty = request.secret().empty() && request.fingerprints().empty();
    is_empty ? Fail(call, InvalidArgument("secret: is required, unless fingerprints are given")) : Show(call, request);
  }
}

constexpr std::array kLogRoutes = {
    Route{Method::kGet,
          "usage/summary",
          "group_by since until period auth_key_id user_path provider model alias session tag errors node_id "
          "person time_zone with_attempts top page_size page_token search sort",
          Query<v1::GetUsageSummaryRequest>,
          {"GetUsageSummary"}},
    Route{Method::kGet, "usage/daily", kFilter, UsageDaily, {"GetUsageSummary"}},
    Route{Method::kGet, "usage/models", kFilter, UsageModels, {"GetUsageSummary"}},
    Route{Method::kGet, "usage/user-paths", kFilter, UsageUserPaths, {"GetUsageSummary"}},
    Route{Method::kGet,
          "usage/log",
          "page_size page_token since until period auth_key_id user_path provider model alias session tag errors "
          "person node_id request_id status search guardrail rule effect time_limit_ms without min_latency_ms "
          "min_cost_usd sort",
          Query<v1::ListUsageRequest>,
          {"ListUsage"}},
    Route{Method::kGet,
          "usage/keys",
          "user_path auth_key_id state page_size page_token search sort",
          Query<v1::ListKeyUsageRequest>,
          {"ListKeyUsage"}},
    Route{Method::kGet,
          "usage/teams",
          "user_path period recursive page_size page_token search sort",
          Query<v1::ListTeamsRequest>,
          {"ListTeams"}},
    Route{Method::kGet,
          "usage/findings",
          "group_by since until period auth_key_id user_path provider model alias session tag errors node_id "
          "guardrail rule effect page_size page_token search sort",
          Query<v1::ListFindingsRequest>,
          {"ListFindings"}},
    Route{Method::kGet,
          "usage/why",
          "since until period earlier_since earlier_until auth_key_id user_path provider model alias tag person",
          Query<v1::CompareUsageRequest>,
          {"CompareUsage"}},
    Route{Method::kGet,
          "usage/cache-misses",
          "since until period auth_key_id user_path session person",
          Query<v1::ListCacheMissesRequest>,
          {"ListCacheMisses"}},
    Route{Method::kGet,
          "rehearsal",
          "provider model node zone region only",
          Query<v1::RehearseOutageRequest>,
          {"RehearseOutage"}},
    Route{Method::kGet,
          "usage/secrets",
          "since until period auth_key_id user_path provider model alias session tag person node_id page_size "
          "page_token search sort",
          Query<v1::ListFoundSecretsRequest>,
          {"ListFoundSecrets"}},
    Route{Method::kPost,
          "usage/secrets/find",
          "",
          FindSecret,
          {"ListFoundSecrets", Shape::Gives::kResponse, R"({"operationId": "FindSecret"})"}},
    Route{Method::kGet,
          "access",
          "auth_key_id person user_path provider model page_size page_token search sort",
          Query<v1::ListAccessRequest>,
          {"ListAccess"}},
    Route{Method::kGet,
          "access/review",
          "user_path concern page_size page_token search sort",
          Query<v1::ReviewAccessRequest>,
          {"ReviewAccess"}},
    Route{Method::kGet,
          "retiring-models",
          "days all page_size page_token search sort",
          Query<v1::ListRetiringModelsRequest>,
          {"ListRetiringModels"}},
    Route{Method::kGet, "catalog-models", "name", CatalogModel, {"GetCatalogModel"}},
    Route{Method::kGet, "events", "after_seq page_size last search severity about_node", Events, {"ListEvents"}},
};

}  // namespace

absl::Status Time(const Call& call, const std::string& name, google::protobuf::Timestamp* at) {
  const absl::StatusOr<protojson::Time> time = protojson::ReadTime(name, call.query.find(name)->second);
  if (!time.ok()) {
    return WithContext(name, time.status());
  }
  at->set_seconds(time->seconds);
  at->set_nanos(time->nanos);
  return absl::OkStatus();
}

std::span<const Route> LogRoutes() {
  return kLogRoutes;
}

}  // namespace aurora::admin::rest
