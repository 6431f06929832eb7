// One blocking HTTP request of the OAuth server. Thread: any that may wait. Bounds: 3 s to connect, 3 s for the
// handshake, 10 s and 256 KiB for the response; 60 s for that to a refresh. Redirects are not followed.
#pragma once

#include <atomic>

#include "controlplane/signin/oauth/context.h"
#include "shared/config/config.h"

namespace aurora::signin {

HttpReply FetchNow(const HttpCall& call, const config::OutboundProxy& proxies, const std::atomic<bool>& cancel);

}  // namespace aurora::signin
