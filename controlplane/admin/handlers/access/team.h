// What bounds callers with the role team: their user path. Source: docs/reference/admin-access.md. Internal to
// controlplane/admin/handlers.
// Thread: Bound and CheckOwn that of the call; MayRead and BoundWrite's edit the store's.
// Errors: NotFound for a row of others, as if it did not exist; PermissionDenied for a value outside the path.
// Always: a team may set and tighten the limits and model rules of its own path, but not loosen or delete them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/policy/store/store.h"

namespace aurora::admin::team {

// The user path that a row is about; absent: none.
std::optional<std::string> PathOf(store::Reader& reader, const store::Entry& entry);
// True for callers with another role, and for rows at or below the team's path.
bool MayRead(const Caller& caller, store::Reader& reader, const store::Entry& entry);
// Makes the write fail if the row or its new value lies outside the team's path. No effect for other roles.
store::WriteRequest BoundWrite(const Caller& caller, store::WriteRequest request);
// Makes a team's edit of an API key fail if the key would gain a name or id that server.jwt refers to. That key would
// receive the requests of other people's tokens.
store::Edit ProtectJwtNames(const Caller& caller, const config::Jwt& jwt, store::Edit edit);

// ---- Requests ----

absl::Status BoundFilter(const Caller& caller, v1::UsageFilter* filter);
absl::Status BoundKind(std::string_view kind);
absl::Status BoundApply(const v1::ApplyRequest& request);
// A key without a path gets the team's.
void BoundKey(const Caller& caller, v1::AuthKey* key);

template <class Request>
absl::Status Bound(const Caller& caller, Request* request) {
  if constexpr (requires { request->mutable_filter(); }) {
    return BoundFilter(caller, request->mutable_filter());
  } else if constexpr (requires { request->documents(); }) {
    return BoundApply(*request);
  } else if constexpr (requires { request->kind(); }) {
    return BoundKind(request->kind());
  } else {
    if constexpr (requires { request->mutable_auth_key(); }) {
      if constexpr (requires { request->mutable_auth_key()->mutable_user_path(); }) {
        BoundKey(caller, request->mutable_auth_key());
      }
    }
    return absl::OkStatus();
  }
}

// Fails if a team would learn about the keys or requests of others.
absl::Status CheckOwn(const Caller& caller, const v1::ExplainResponse& response);

}  // namespace aurora::admin::team
