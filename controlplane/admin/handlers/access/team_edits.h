// Who may lift a restriction: a team's administrator only those that this team, or one within it, has set. The row
// records what teams have set (v1::TeamEdits). All else is another administrator's, also in rows of earlier releases.
// Source: docs/reference/admin-access.md#teams. Internal to controlplane/admin/handlers. Thread: the store's.
// Errors: PermissionDenied, which names the field.
// Always: a field that another administrator has changed since the team's edit is no longer the team's.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "controlplane/policy/store/store.h"
#include "google/protobuf/message.h"

namespace aurora::admin::team {

// Checks a write of a key, a key's limit or a Team, and adds the record to it. `team`: the path of the caller that
// covers the row.
absl::Status CheckAndRecordEdit(std::string_view team, const store::EditContext& ctx, replication::Write& write);

// Returns true if `limit` is enforced and somebody other than `team` has set it.
bool IsLimitOfOthers(std::string_view team, const store::Entry& limit);

// Removes the record, so that the spec can be compared with one from a request.
void DropEdits(google::protobuf::Message& spec);

}  // namespace aurora::admin::team
