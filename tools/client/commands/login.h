// Signs in by the code flow with PKCE and a loopback redirect (RFC 8252), or by the device flow (RFC 8628).
// Thread: one that may wait. Always: codes and tokens go only to endpoints below the gateway's URL.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"

namespace aurora::client {

enum class Flow : uint8_t { kAutomatic, kBrowser, kDevice };

absl::Status Login(const std::string& url, const std::string& ca_file, Flow flow);

}  // namespace aurora::client
