// Policy that nodes of 0.2.0 would store and not enforce: they read "path:/team/*" as a path of that name, and know no
// people and no webhooks. Source: docs/upgrade.md. Thread: any.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/policy/store/store.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {

inline constexpr std::array kKindsWithNewFeatures = {schema::kBudget, schema::kRateLimit, schema::kAuthKey,
                                                     schema::kWebhook};

// Versions before 0.3.0 store and relay these, and do not enforce them.
inline constexpr std::array kSpendingKinds = {schema::kModelBudget, schema::kCredit, schema::kSessionCap};

// What a value in effect has that such a node ignores, such as "a limit for each child of a path"; "" if nothing.
std::string_view NewFeatureOf(std::string_view kind, const std::string& value);

// The fields of a value in effect that versions before 0.3.0 ignore. Such nodes serve as they did, so a write of these
// gets a warning instead of an error.
std::vector<std::string> CapacityFieldsOf(std::string_view kind, std::string_view value);

// Makes the edit fail with FailedPrecondition if it adds such a feature while an older node is a member. `cluster` may
// be null.
store::Edit RequireUpgradedNodes(const ClusterApi* cluster, store::Edit edit);

}  // namespace aurora::admin
