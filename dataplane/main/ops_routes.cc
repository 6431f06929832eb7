#include "dataplane/main/ops_routes.h"

#include <utility>

namespace aurora::server {

void OpsRoutes::Add(std::string path, Handler handler) {
  handlers_.emplace(std::move(path), std::move(handler));
}

void OpsRoutes::Respond(const httpd::Request& request, const httpd::Responder& responder) const {
  if (request.path == "/metrics") {
    responder.Send({.status = 200,
                    .content_type = std::string(metrics::Registry::kContentType),
                    .headers = {},
                    .body = registry_.Render()});
  } else if (const auto found = handlers_.find(request.path); found != handlers_.end()) {
    found->second(request, responder);
  } else if (probes::Ops::IsOpsPath(request.path)) {
    probes::OpsAnswer answer = ops_.Answer(request.path, uv::Loop::Now());
    responder.Send(
        {.status = answer.status, .content_type = "application/json", .headers = {}, .body = std::move(answer.body)});
  } else {
    responder.Send(
        404, "not found; available paths are /metrics, /livez, /readyz, /health, /active, /passive and /leader\n");
  }
}

void OpsRoutes::SendLater(const httpd::Responder& responder, int status, std::string json) const {
  (void)mailbox_.Post([responder, status, json = std::move(json)]() mutable {
    responder.Send({.status = status, .content_type = "application/json", .headers = {}, .body = std::move(json)});
  });
}

std::function<void(std::string json)> OpsRoutes::JsonLater(const httpd::Responder& responder) const {
  return [this, responder](std::string json) { SendLater(responder, 200, std::move(json)); };
}

}  // namespace aurora::server
