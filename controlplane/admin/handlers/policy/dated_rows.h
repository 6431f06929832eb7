// The rows "name@time" of a kind such as Pricing, of which the latest one that has begun is in effect. Internal to
// controlplane/admin/handlers. Thread: the store's. Errors: those of the reader.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/policy/store/reader.h"

namespace aurora::admin {

// Returns the id without its time.
std::string_view NameOfDated(std::string_view id);
bool HasBegun(std::string_view id, int64_t now_s);

// Sorted by time.
absl::StatusOr<std::vector<store::Entry>> ListDated(store::Reader& reader, std::string_view kind,
                                                    std::string_view name);
absl::StatusOr<std::optional<store::Entry>> FindInEffect(store::Reader& reader, std::string_view kind,
                                                         std::string_view name, int64_t now_s);

}  // namespace aurora::admin
