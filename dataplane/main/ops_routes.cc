#include "dataplane/main/ops_routes.h"

#include <utility>

#include "shared/config/hostport.h"

namespace aurora::server {

void OpsRoutes::Respond(const httpd::Request& request, const httpd::Responder& responder) const {
  if (request.path == "/metrics") {
    responder.Send({.status = 200,
                    .content_type = std::string(metrics::Registry::kContentType),
                    .headers = {},
                    .body = registry_.Render()});
  } else if (probes::Ops::IsOpsPath(request.path)) {
    probes::OpsAnswer answer = ops_.Answer(request.path, uv::Loop::Now());
    responder.Send(
        {.status = answer.status, .content_type = "application/json", .headers = {}, .body = std::move(answer.body)});
  } else if (request.path == "/debug/exchanges") {
    ListExchanges(request, responder);
  } else {
    responder.Send(
        404,
        "not found; available paths are /metrics, /livez, /readyz, /health, /traffic, /active, /passive and /leader\n");
  }
}

void OpsRoutes::ListExchanges(const httpd::Request& request, const httpd::Responder& responder) const {
  if (!config::IsLoopbackHost(request.peer)) {
    responder.Send(403, "only callers on this machine may read this\n");
    return;
  }

  DataPlaneCall call;
  call.mutable_list_exchanges();
  calls_.Run(call, [responder](channel::Result result) {
    if (result.ok()) {
      responder.Send({.status = 200, .content_type = "application/json", .headers = {}, .body = *std::move(result)});
    } else {
      responder.Send(503, std::string(result.status().message()) + "\n");
    }
  });
}

}  // namespace aurora::server
