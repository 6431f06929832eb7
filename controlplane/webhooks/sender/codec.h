// Deliveries as they are sent to other nodes and stored. Thread: stateless. Errors: an invalid delivery is left out.
#pragma once

#include <span>
#include <vector>

#include "aurora/v1/webhooks.pb.h"
#include "controlplane/webhooks/queue/delivery.h"

namespace aurora::webhooks {

v1::WebhookQueue Encode(std::span<const Delivery> deliveries);
std::vector<Delivery> Decode(const v1::WebhookQueue& queue);

}  // namespace aurora::webhooks
