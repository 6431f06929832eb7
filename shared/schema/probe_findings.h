// The findings of a plan's probes on which a control plane acts. Thread: constants.
#pragma once

#include <string_view>

namespace aurora::schema {

// Ends the problem of a provider that rejects a new credential.
inline constexpr std::string_view kStoredCredentialWorks = ", because the stored one works";

}  // namespace aurora::schema
