// The body and the signature of a webhook's request. Source: Standard Webhooks 1.0; Slack's incoming webhooks.
// Thread: pure. Always: the text of an event stays text; in Slack it makes no mention, link or formatting.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "controlplane/webhooks/queue/delivery.h"

namespace aurora::webhooks {

std::string StandardBody(const Event& event);
std::string SlackBody(const Event& event);

// The header lines webhook-id, webhook-timestamp and webhook-signature. `secret`: "whsec_" and base64; if it is empty,
// there is no signature.
std::string SignatureLines(std::string_view secret, std::string_view id, int64_t unix_s, std::string_view body);

}  // namespace aurora::webhooks
