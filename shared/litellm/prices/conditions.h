// The parts of an entry of LiteLLM's price list that change its rates by place or time. Internal to this folder.
// Thread: pure.
#pragma once

#include <optional>

#include "shared/litellm/source.h"

namespace aurora::litellm {

// The `surcharges` of a PricingSpec.
Json SurchargesOf(const Json& entry);

// Its `off_peak`. Absent: the entry has off-peak rates that are not one multiplier for whole hours in UTC.
std::optional<Json> OffPeakOf(const Json& entry);

}  // namespace aurora::litellm
