#include "dataplane/telemetry/metering/usage_ring.h"

namespace aurora::metering {

bool PushUsage(UsageRing& ring, const model::UsageRecord& record) {
  return ring.Push(record);
}

}  // namespace aurora::metering
