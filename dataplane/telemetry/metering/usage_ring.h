// UsageRing: passes finished requests from one event loop to the metering writer (shared/uv/ring.h), about 5 MiB.
#pragma once

#include "dataplane/base/types/usage_record.h"
#include "shared/uv/ring.h"

namespace aurora::metering {

using UsageRing = uv::Ring<model::UsageRecord, 4096>;

// Not inline, so that this step of every request is optimized whichever module calls it.
bool PushUsage(UsageRing& ring, const model::UsageRecord& record);

}  // namespace aurora::metering
