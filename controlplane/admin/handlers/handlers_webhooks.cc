// The test event of a webhook.
#include "controlplane/admin/handlers/handlers_impl.h"

namespace aurora::admin {

void NodeCalls::Handle(const Caller& /*caller*/, const v1::TestWebhookRequest& r,
                       Reply<v1::TestWebhookResponse> reply) {
  if (!deps_.test_webhook) {
    reply(Unavailable("this node sends no webhooks"));
    return;
  }
  deps_.test_webhook(r.name(), std::move(reply));
}

}  // namespace aurora::admin
