// The routes of admin tokens.
#include <array>
#include <utility>

#include "controlplane/admin/rest/routes.h"

namespace aurora::admin::rest {
namespace {

using http::Method;

// NOLINTNEXTLINE(performance-unnecessary-value-param): the table of routes wants this signature
void ListTokens(Call call) {
  v1::ListAdminTokensRequest request;
  if (const absl::Status status = ReadQuery(call, &request); !status.ok()) {
    Fail(call, status);
    return;
  }
  Show(call, request);
}

void GetToken(Call call) {
  v1::GetAdminTokenRequest request;
  request.set_id(call.id);
  using Response = v1::GetAdminTokenResponse;
  Run<v1::GetAdminTokenRequest, Response>(
      call, request, [](const Response& r) { return JsonResponse(200, protojson::ToJson(r.admin_token())); });
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the table of routes wants this signature
void CreateToken(Call call) {
  v1::CreateAdminTokenRequest request;
  absl::Status status = Options(call, request.mutable_options());
  if (status.ok()) {
    status = protojson::FromJsonText(call.body, request.mutable_admin_token()).status();
  }
  if (!status.ok()) {
    Fail(call, status);
    return;
  }
  Write<v1::CreateAdminTokenRequest, v1::CreateAdminTokenResponse, &v1::CreateAdminTokenResponse::admin_token>(call,
                                                                                                               request);
}

void RotateToken(Call call) {
  v1::RotateAdminTokenRequest request;
  if (!OptionalBody(call, &request)) {
    return;
  }
  request.set_id(call.id);
  if (const absl::Status status = Options(call, request.mutable_options()); !status.ok()) {
    Fail(call, status);
    return;
  }
  Write<v1::RotateAdminTokenRequest, v1::RotateAdminTokenResponse, &v1::RotateAdminTokenResponse::admin_token>(call,
                                                                                                               request);
}

void UpdateToken(Call call) {  // NOLINT(performance-unnecessary-value-param): the signature of Route::run
  v1::UpdateAdminTokenRequest request;
  if (!OptionalBody(call, &request)) {
    return;
  }
  request.set_id(call.id);
  if (const absl::Status status = Options(call, request.mutable_options()); !status.ok()) {
    Fail(call, status);
    return;
  }
  using Response = v1::UpdateAdminTokenResponse;
  Write<v1::UpdateAdminTokenRequest, Response, &Response::admin_token>(call, request);
}

void RevokeToken(Call call) {
  v1::RevokeAdminTokenRequest request;
  request.set_id(call.id);
  if (const absl::Status status = Options(call, request.mutable_options()); !status.ok()) {
    Fail(call, status);
    return;
  }
  Show(call, request);
}

constexpr std::array kTokenRoutes = {
    Route{Method::kGet, "admin-tokens", kPageParameters, ListTokens, {"ListAdminTokens"}},
    Route{Method::kPost, "admin-tokens", kWriteParameters, CreateToken, {"CreateAdminToken", kWritten}},
    Route{Method::kPost, "admin-tokens/:id/rotate", kWriteParameters, RotateToken, {"RotateAdminToken", kWritten}},
    Route{Method::kGet, "admin-tokens/:id", "", GetToken, {"GetAdminToken", kEntity}},
    Route{Method::kPatch, "admin-tokens/:id", kWriteParameters, UpdateToken, {"UpdateAdminToken", kWritten}},
    Route{Method::kDelete, "admin-tokens/:id", kWriteParameters, RevokeToken, {"RevokeAdminToken"}},
};

}  // namespace

std::span<const Route> TokenRoutes() {
  return kTokenRoutes;
}

}  // namespace aurora::admin::rest
