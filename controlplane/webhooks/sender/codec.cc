#include "controlplane/webhooks/sender/codec.h"

namespace aurora::webhooks {

v1::WebhookQueue Encode(std::span<const Delivery> deliveries) {
  v1::WebhookQueue queue;
  for (const Delivery& from : deliveries) {
    v1::WebhookDelivery& to = *queue.add_deliveries();
    to.set_webhook(from.webhook);
    to.set_id(from.event.id);
    to.set_at_ms(from.event.at_ms);
    to.set_type(from.event.type);
    to.set_severity(from.event.severity);
    to.set_message(from.event.message);
    to.set_node_id(from.event.node_id);
    to.set_details(from.event.details);
    to.set_subject(from.subject);
    to.set_step(from.step);
    to.set_next_ms(from.next_ms);
    to.set_state(static_cast<v1::WebhookDelivery::State>(from.state));
  }
  return queue;
}

std::vector<Delivery> Decode(const v1::WebhookQueue& queue) {
  constexpr uint32_t kStepsMax = 1'000'000;
  std::vector<Delivery> deliveries;
  for (const v1::WebhookDelivery& from : queue.deliveries()) {
    // The id becomes a header.
    if (v1::WebhookDelivery::State_IsValid(from.state()) && from.at_ms() >= 0 && from.step() < kStepsMax &&
        from.id().find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos) {
      deliveries.push_back({.webhook = from.webhook(),
                            .event = {from.id(), from.at_ms(), from.type(), from.severity(), from.message(),
                                      from.node_id(), from.details()},
                            .subject = from.subject(),
                            .step = from.step(),
                            .next_ms = from.next_ms(),
                            .state = static_cast<Delivery::State>(from.state())});
    }
  }
  return deliveries;
}

}  // namespace aurora::webhooks
