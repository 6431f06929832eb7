// What the status of a batch, a background response or a background interaction shows. Thread: pure.
#pragma once

#include <optional>

#include "dataplane/base/json/json.h"
#include "dataplane/objects/registry/ledger.h"

namespace aurora::objects {

bool HasFinished(dialect::Json status);

// Returns true if a finished job has served no request, and so costs nothing.
bool ServedNothing(dialect::Json status);

// The whole bill of a finished job, which is empty for a batch that has served nothing. Absent: the status does not
// tell the usage, or some results of the batch are charged already.
std::optional<Bill> BillOfStatus(const Pricing& pricing, const ObjectPtr& job, dialect::Json status,
                                 model::Endpoint endpoint);

}  // namespace aurora::objects
