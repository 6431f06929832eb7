// The routes of stored objects.
#include <array>

#include "controlplane/admin/rest/routes.h"

namespace aurora::admin::rest {
namespace {

void AssignObjects(Call call) {  // NOLINT(performance-unnecessary-value-param): the signature of Route::run
  v1::AssignObjectsRequest request;
  if (!OptionalBody(call, &request)) {
    return;
  }
  if (const absl::Status status = Options(call, request.mutable_options()); !status.ok()) {
    Fail(call, status);
    return;
  }
  Show(call, request);
}

constexpr std::array kObjectRoutes = {
    Route{http::Method::kGet,
          "objects",
          "provider user_path page_size page_token search sort",
          Query<v1::ListObjectsRequest>,
          {"ListObjects"}},
    Route{http::Method::kPost, "objects/assign", "wait timeout_ms", AssignObjects, {"AssignObjects"}},
};

}  // namespace

std::span<const Route> ObjectRoutes() {
  return kObjectRoutes;
}

}  // namespace aurora::admin::rest
