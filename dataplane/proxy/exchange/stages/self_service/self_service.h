// SelfService: the stage for what this node responds to itself: the list of models, /v1/key, /v1/key/usage, the page
// that shows them, the optional endpoints of Claude Code, and LiteLLM's read-only routes.
// Thread: one loop. Pure. Lifetime: one step.
#pragma once

#include <memory>
#include <string_view>

#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/waiting.h"
#include "dataplane/proxy/self_service/litellm_info.h"
#include "dataplane/routing/router/models.h"

namespace aurora::exchange {

class SelfService {
 public:
  SelfService(ClientSide& client, Waiting& waiting) : context_(client.context()), client_(client), waiting_(waiting) {}

  Next Serve(const Next::ClientHead& request, Outbox& out);

 private:
  Next ListModels(std::string_view path, Outbox& out);
  Next ServeLiteLlm(const http::Head& head, Outbox& out);
  // `litellm` is null unless the route is one of LiteLLM's.
  Next ReportKey(const std::shared_ptr<LiteLlmCaller>& litellm, Outbox& out);
  Next ReportToLiteLlm(const std::shared_ptr<LiteLlmCaller>& caller, Outbox& out);
  listing::Lister Lister() const;
  Next ReportUsage(std::string_view query, Outbox& out);
  Next Respond(std::string_view type, std::string_view body, std::string_view headers, Outbox& out);

  Context& context_;
  ClientSide& client_;
  Waiting& waiting_;
};

}  // namespace aurora::exchange
