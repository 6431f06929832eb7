// The routes of replication: the progress of each member, rows with concurrent writes, and `sync verify`.
#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "controlplane/admin/rest/routes.h"

namespace aurora::admin::rest {
namespace {

using http::Method;

void Conflicts(Call call) {
  v1::ListSyncConflictsRequest request;
  if (const absl::Status status = ReadQuery(call, &request); !status.ok()) {
    Fail(call, status);
    return;
  }
  Show(call, request);
}

void VerifySync(Call call) {
  if (v1::VerifySyncRequest request; OptionalBody(call, &request)) {
    Show(call, request);
  }
}

constexpr std::array kSyncRoutes = {
    Route{Method::kGet, "sync/status", "", ShowOrOff<v1::GetSyncStatusRequest, v1::GetSyncStatusResponse>,
          {"GetSyncStatus", kResponseOrOff}},
    Route{Method::kGet, "sync/conflicts", kPageParameters, Conflicts, {"ListSyncConflicts"}},
    Route{Method::kPost, "sync/verify", "", VerifySync, {"VerifySync"}},
};

}  // namespace

std::span<const Route> SyncRoutes() {
  return kSyncRoutes;
}

}  // namespace aurora::admin::rest
