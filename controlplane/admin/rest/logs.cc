// The routes of recorded data: usage, events, the audit log.
#include <array>
#include <limits>
#include <utility>

#include "controlplane/admin/rest/routes.h"
#include "shared/protojson/dates.h"

namespace aurora::admin::rest {
namespace {

using http::Method;

// Which requests count: the parameters that the summary and the log have in common.
template <class Request>
absl::Status ReadFilter(const Call& call, Request* request) {
  const auto text = [&call](const char* name) {
    const auto found = call.query.find(name);
    return found == call.query.end() ? std::string() : found->second;
  };
  if (call.query.contains("since")) {
    AURORA_RETURN_IF_ERROR(Time(call, "since", request->mutable_since()));
  }
  if (call.query.contains("until")) {
    AURORA_RETURN_IF_ERROR(Time(call, "until", request->mutable_until()));
  }
  const std::string errors = text("errors");
  if (!errors.empty() && errors != "true" && errors != "false") {
    return InvalidArgument("errors: \"" + errors.substr(0, 60) + "\" is not allowed; want true or false");
  }
  v1::UsageFilter* const filter = request->mutable_filter();
  filter->set_auth_key_id(text("auth_key_id"));
  filter->set_user_path(text("user_path"));
  filter->set_provider(text("provider"));
  filter->set_model(text("model"));
  filter->set_errors(errors == "true");
  request->set_node_id(text("node_id"));
  return absl::OkStatus();
}

void Summary(const Call& call, const std::string& group_by) {
  v1::GetUsageSummaryRequest request;
  request.set_group_by(group_by);
  if (const absl::Status status = ReadFilter(call, &request); !status.ok()) {
    Fail(call, status);
    return;
  }
  Show<v1::GetUsageSummaryRequest, v1::GetUsageSummaryResponse>(call, request);
}

void UsageSummary(Call call) {
  const auto group = call.query.find("group_by");
  Summary(call, group == call.query.end() ? std::string() : group->second);
}

// The summary under the names of its usual groups.
void UsageDaily(Call call) { Summary(call, "day"); }
void UsageModels(Call call) { Summary(call, "model"); }
void UsageUserPaths(Call call) { Summary(call, "user_path"); }

// One page of a log that is sorted by sequence number. `bound` is the parameter with the number at which the page
// begins.
template <class Request, class Response, class SetBound>
void LogPage(Call call, const std::string& bound, SetBound set_bound) {
  Request request;
  int64_t at = 0;
  int64_t size = 0;
  absl::Status status = Number(call, bound, std::numeric_limits<int64_t>::max(), &at);
  if (status.ok()) {
    status = Number(call, "page_size", 1000, &size);
  }
  if (!status.ok()) {
    Fail(call, status);
    return;
  }
  set_bound(request, at);
  request.set_page_size(static_cast<int32_t>(size));
  Show<Request, Response>(call, request);
}

void Events(Call call) {
  int64_t last = 0;
  absl::Status status = Number(call, "last", 1000, &last);
  if (status.ok() && last > 0 && call.query.contains("after_seq")) {
    status = InvalidArgument("last: not together with after_seq");
  }
  if (!status.ok()) {
    Fail(call, status);
    return;
  }
  if (last > 0) {
    v1::ListEventsRequest newest;
    newest.set_after_seq(-last);
    newest.set_page_size(static_cast<int32_t>(last));
    Show<v1::ListEventsRequest, v1::ListEventsResponse>(call, newest);
    return;
  }
  LogPage<v1::ListEventsRequest, v1::ListEventsResponse>(
      std::move(call), "after_seq", [](v1::ListEventsRequest& r, int64_t at) { r.set_after_seq(at); });
}

void UsageLog(Call call) {
  v1::ListUsageRequest request;
  absl::Status status = Page(call, &request);
  status = status.ok() ? ReadFilter(call, &request) : status;
  if (!status.ok()) {
    Fail(call, status);
    return;
  }
  Show<v1::ListUsageRequest, v1::ListUsageResponse>(call, request);
}

void CatalogModel(Call call) {
  v1::GetCatalogModelRequest request;
  const auto name = call.query.find("name");
  request.set_name(name == call.query.end() ? "" : name->second);
  Show<v1::GetCatalogModelRequest, v1::GetCatalogModelResponse>(call, request);
}

constexpr const char* kFilter = "since until auth_key_id user_path provider model errors node_id";

constexpr std::array kLogRoutes = {
    Route{Method::kGet, "usage/summary",
          "group_by since until auth_key_id user_path provider model errors node_id", UsageSummary,
          {"GetUsageSummary"}},
    Route{Method::kGet, "usage/daily", kFilter, UsageDaily, {"GetUsageSummary"}},
    Route{Method::kGet, "usage/models", kFilter, UsageModels, {"GetUsageSummary"}},
    Route{Method::kGet, "usage/user-paths", kFilter, UsageUserPaths, {"GetUsageSummary"}},
    Route{Method::kGet, "usage/log",
          "page_size page_token since until auth_key_id user_path provider model errors node_id", UsageLog,
          {"ListUsage"}},
    Route{Method::kGet, "catalog-models", "name", CatalogModel, {"GetCatalogModel"}},
    Route{Method::kGet, "events", "after_seq page_size last", Events, {"ListEvents"}},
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
