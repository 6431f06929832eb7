// UsageRing: passes finished requests from one event loop to the metering writer (shared/uv/ring.h), about 2 MiB.
#pragma once

#include "dataplane/base/types/usage_record.h"
#include "shared/uv/ring.h"

namespace aurora::metering {

using UsageRing = uv::Ring<model::UsageRecord, 4096>;

}  // namespace aurora::metering
