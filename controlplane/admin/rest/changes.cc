// The routes of the history of changes.
#include <array>

#include "controlplane/admin/rest/routes.h"

namespace aurora::admin::rest {
namespace {

// NOLINTBEGIN(performance-unnecessary-value-param): the table of routes wants this signature
void ShowOneChange(Call call) {
  v1::ListChangesRequest request;
  request.set_id(call.id);
  Show(call, request);
}

void UndoOneChange(Call call) {
  v1::UndoChangeRequest request;
  if (!OptionalBody(call, &request)) {
    return;
  }
  request.set_id(call.id == "latest" ? "" : call.id);
  absl::Status status = ReadQuery(call, &request);
  status.Update(Options(call, request.mutable_options()));
  status.ok() ? Show(call, request) : Fail(call, status);
}
// NOLINTEND(performance-unnecessary-value-param)

constexpr std::array kChangeRoutes = {
    Route{http::Method::kGet,
          "changes",
          "since overwritten page_size page_token",
          Query<v1::ListChangesRequest>,
          {"ListChanges"}},
    Route{http::Method::kGet, "changes/:id", "", ShowOneChange, {"ListChanges"}},
    Route{http::Method::kPost,
          "changes/:id/undo",
          "partial force restore_secrets enable_keys wait timeout_ms",
          UndoOneChange,
          {"UndoChange"}},
};

}  // namespace

std::span<const Route> ChangeRoutes() {
  return kChangeRoutes;
}

}  // namespace aurora::admin::rest
