// Adds the placeholders of dataplane/base/types/unlisted.h to a catalog that has its models and aliases. Thread: the
// reader thread.
#pragma once

#include "dataplane/base/types/snapshot.h"
#include "dataplane/snapshot/builder/slots.h"

namespace aurora::snapshot {

void AddPlaceholders(model::Catalog& catalog, SlotTable& slots);

}  // namespace aurora::snapshot
