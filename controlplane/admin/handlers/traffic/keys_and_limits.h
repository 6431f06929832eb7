// What reports need to know of API keys and limits. Internal to controlplane/admin/handlers.
// Thread: functions with a Reader on the store's; those that ask the data plane block, so on the worker's.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/admin/handlers/handlers.h"

namespace aurora::admin {

// "" if the key no longer exists.
std::string KeyName(store::Reader& reader, const std::string& id);
// The keys at and below a path, without their usage. "": all.
absl::Status ReadKeys(store::Reader& reader, const std::string& path, int64_t now_ms, std::vector<v1::KeyUsage>* keys);
// The same for only the key with this id.
absl::Status ReadOneKey(store::Reader& reader, const std::string& id, const std::string& path, int64_t now_ms,
                        std::vector<v1::KeyUsage>* keys);

void SetUsed(v1::LimitState* limit);
// All budgets, and the rate limits of paths, the most used ones first. Without the names of keys.
absl::StatusOr<v1::ListLimitsResponse> AskForAllLimits(const config::Config& config, std::string_view only_key = "");
// The instances that these user paths have of the defaults of their parents, such as a person's budget.
absl::StatusOr<v1::ListLimitsResponse> AskForInstances(const config::Config& config,
                                                       const std::set<std::string_view>& paths);

}  // namespace aurora::admin
