// Recognizes errors of the public price list, which are mostly rates in a wrong unit. Thread: pure.
#pragma once

#include <string>

#include "shared/litellm/prices/update.h"
#include "shared/litellm/source.h"

namespace aurora::litellm {

// Returns "input_per_mtok 100" if the price has a rate that no vendor charges for such a model, or else "".
std::string ImplausibleRateOf(const Json& model, const Json& price);

// Whether a rate changes tenfold or more, or input or output becomes free.
bool IsImplausible(const ModelChange& change);

}  // namespace aurora::litellm
