// The rules for prices that need the model catalog: which omissions a write may have, and what the status reports.
// Source: docs/reference/pricing.md. Thread: that of the reader. Errors: InvalidArgument "field: …", and the store's.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/policy/store/reader.h"
#include "shared/config/provider.h"

namespace aurora::admin {

using OwnProviders = std::span<const config::ProviderConfig>;  // those of the node's settings

// Rejects a new price that would make output free because it omits the rate.
absl::Status CheckOmittedRates(store::Reader& reader, OwnProviders providers, const v1::PricingSpec& price);

// Sets input and output to 0 where their omission means that. `earlier`: the stored form of a price that `price` is
// compared with; may be empty. Before 0.7.0 every omission meant 0, so the file that wrote such a price still equals
// it.
void StateFreeRates(std::string_view earlier, v1::PricingSpec& price);

// Adds a warning that names the prices of earlier versions that lack rates which the catalog has.
absl::Status WarnOfIncompletePrices(store::Reader& reader, OwnProviders providers, std::vector<std::string>& warnings);

// Sets catalog_warning if both the built-in catalog and the last import are old.
absl::Status WarnOfOldCatalog(store::Reader& reader, int64_t now_s, v1::GetNodeStatusResponse& status);

}  // namespace aurora::admin
