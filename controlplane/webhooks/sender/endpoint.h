// Post: one blocking request to a webhook, under the rules for stored providers: admin.allow_private_networks and the
// proxy variables apply, and redirects are not followed. Thread: any that may wait.
// Bounds: 5 s for each of the connection and the handshake, and 10 s for the response.
// Always: no error has the URL's path, the secret or the response's body.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "aurora/v1/policy.pb.h"
#include "controlplane/webhooks/queue/delivery.h"
#include "shared/config/config.h"

namespace aurora::webhooks {

struct Outcome {
  int status = 0;     // 0: there was no response
  std::string error;  // "": the event was delivered
  int64_t retry_after_ms = 0;
};

// `webhook`: as it is stored. `cancel`: true ends the call soon.
Outcome Post(const config::Config& config, const v1::WebhookSpec& webhook, const Event& event, int64_t unix_s,
             const std::atomic<bool>& cancel);

// Whether this node has the key that the webhook's URL is encrypted with.
bool CanDecrypt(const config::Config& config, const v1::WebhookSpec& webhook);

}  // namespace aurora::webhooks
