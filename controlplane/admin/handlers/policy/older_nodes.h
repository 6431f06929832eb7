// Policy that older members of the cluster would store and not enforce. Each field's rule is in its options `since`
// and `on_older_node`. Source: docs/upgrade.md. Thread: any.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/policy/store/store.h"

namespace aurora::admin {

// In these two, `value` is a row's value in effect.

// Returns false if no member of any version could cause an IgnoredFieldWarnings.
bool MayBeIgnored(std::string_view kind, std::string_view value);
// Returns "multiplier: ignored by versions before 0.7.0; upgrade n2", once for each such version.
std::vector<std::string> IgnoredFieldWarnings(const fields::MemberVersions& members, std::string_view kind,
                                              std::string_view value);

// Returns FailedPrecondition if `spec`, which replaces `before`, uses what a member must not ignore.
absl::Status CheckMembersEnforce(const fields::MemberVersions& members, const store::Entry& before,
                                 const std::string& spec);
// Adds that check to the edit. `cluster` may be null.
store::Edit RequireUpgradedNodes(const ClusterApi* cluster, store::Edit edit);

}  // namespace aurora::admin
