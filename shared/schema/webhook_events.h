// The events that webhooks can receive (docs/reference/webhooks.md). Thread: constants.
#pragma once

#include <array>
#include <string_view>

namespace aurora::schema {

struct WebhookEvent {
  std::string_view type;
  // Events of one topic report the changing state of a subject, such as a provider.
  std::string_view topic;
  // In the event's message the subject ends at the last of these words; "": the message is the subject.
  std::string_view after_subject;
  // Whether the state lasts until another event of the topic, so that a node may notice it hours after the others.
  bool lasts;
};

inline constexpr std::array kWebhookEvents = {
    WebhookEvent{"budget_alert", "budget", ": ", false},
    WebhookEvent{"budget_spent", "budget", ": ", false},
    WebhookEvent{"spend_spike", "spend", " is far above its usual day", true},
    WebhookEvent{"provider_unreachable", "provider", " cannot be reached", true},
    WebhookEvent{"provider_reachable", "provider", " can be reached again", true},
    WebhookEvent{"model_failing", "model", " keeps failing", true},
    WebhookEvent{"model_working", "model", " works again", true},
    WebhookEvent{"model_unknown", "retirement", " is unknown to the provider", true},
    WebhookEvent{"model_retiring", "retiring", " retire", true},
    WebhookEvent{"server_avoided", "server", " is avoided", true},
    WebhookEvent{"server_working", "server", " works again", true},
    WebhookEvent{"secret_found", "secret", " was found", true},
    WebhookEvent{"credential_refused", "credential", " is rejected", true},
    WebhookEvent{"credential_accepted", "credential", " is accepted again", true},
    WebhookEvent{"credential_limited", "cooldown", " is rate limited", true},
    WebhookEvent{"credential_unlimited", "cooldown", " is no longer rate limited", true},
    WebhookEvent{"mcp_server_failing", "mcp", " fails to list its tools", true},
    WebhookEvent{"mcp_server_working", "mcp", " lists its tools again", true},
    WebhookEvent{"node_failed", "node", " has failed", false},
    WebhookEvent{"node_recovered", "node", " has recovered", false},
    WebhookEvent{"model_without_price", "price", " has no price", true},
    WebhookEvent{"unknown_parameter", "parameter", " is unknown", true},
    WebhookEvent{"requests_failing", "requests", ": requests fail", true},
    WebhookEvent{"requests_recovered", "requests", ": requests no longer fail", true},
    WebhookEvent{"change_reverted", "change", " was reverted", true},
    WebhookEvent{"change_not_reverted", "change", " is not reverted", true},
    WebhookEvent{"concurrent_edits", "edits", " was edited on several nodes", false},
    WebhookEvent{"export_stalled", "export", " is stalled", true},
    WebhookEvent{"export_recovered", "export", " has caught up", true},
    WebhookEvent{"export_records_lost", "records", "", false},
    WebhookEvent{"backup_failed", "backup", "", false},
    WebhookEvent{"audit_log_changed", "audit", "", true},
};

// Null: webhooks do not receive it.
constexpr const WebhookEvent* FindWebhookEvent(std::string_view type) {
  for (const WebhookEvent& event : kWebhookEvents) {
    if (event.type == type) {
      return &event;
    }
  }
  return nullptr;
}

}  // namespace aurora::schema
