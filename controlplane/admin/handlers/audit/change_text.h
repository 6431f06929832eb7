// What an entry of the audit log has changed, as one line for a spreadsheet. Source: docs/reference/usage.md#audit-log.
// Internal to controlplane/admin/handlers. Thread: any. Bounds: under 700 bytes, so that a page of 1000 entries fits
// into a response between nodes.
#pragma once

#include <string>

#include "controlplane/policy/audit/entry.h"

namespace aurora::admin {

// Such as `limit_usd: 5 -> 10; period: "month" -> "week"`. Empty if the entry has changed no entity.
std::string ChangeText(const audit::Entry& entry);

}  // namespace aurora::admin
