// Says why a provider is not healthy. The dashboard and aurora-ctl show these sentences as they are.
// Thread: pure. Errors: none. Always: a state without a recorded cause names none.
#pragma once

#include <string>

#include "aurora/v1/admin.pb.h"

namespace aurora::traffic {

// These two take the status that one node reports.
bool IsUnreachable(const v1::ProviderStatus& seen);
v1::NodeTraffic TrafficOfNode(const std::string& node_id, const v1::GetProviderStatusResponse& seen);

// Adds what another node reports. The latest failure and the longest cooldown count.
void MergeFailures(const v1::ProviderStatus& seen, v1::ProviderStatus* all);

// Sets `cause` and `problems`. `unreachable`: no node reaches the provider.
void ExplainProblems(bool unreachable, v1::ProviderStatus* provider);

}  // namespace aurora::traffic
