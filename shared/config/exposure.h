// Exposure: what the settings of a node open to other machines, and whether a secret protects that.
// Source: docs/reference/hardening.md#secrets. Thread: any; CheckNewNode looks at the state directory.
// Errors: InvalidArgument names the listener, the fault of the secret, and the command that makes a good one.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "shared/config/config.h"

namespace aurora::config {

inline constexpr std::string_view kMasterKeyAdvice =
    "set AURORA_MASTER_KEY to the output of `openssl rand -hex 32`, the same on every node";

// Returns why the master key is easy to guess, or "" if it is not or if there is none.
std::string WhyMasterKeyIsWeak(const Config& config);
// Returns true if other machines reach the port on which nodes join, and no certificate is required there.
bool JoinsBySecret(const Config& config);

// Returns a sentence about a guessable master key that other machines can try, or "".
std::string WeakSecretExposure(const Config& config);

// Fails if the node has no state yet, and would accept peers or administrators from the network without a good secret.
// A node that has state starts anyway, because an upgrade must not become an outage. It closes those doors instead.
absl::Status CheckNewNode(const Config& config);

}  // namespace aurora::config
