// The use of each Capacity's rates in the last hour, from the usage report. Source: docs/reference/capacity.md.
// Thread: any; the reply may come on another one. Errors: those of the report; PermissionDenied for a team.
#pragma once

#include "aurora/v1/rest.pb.h"
#include "controlplane/admin/handlers/handlers.h"

namespace aurora::admin {

void ReadQuotaUsage(Handlers& handlers, const Caller& caller, const Reply<v1::GetQuotaUsageResponse>& reply);

}  // namespace aurora::admin
