// OpsRoutes: the paths of the port metrics.dataplane_listen. It serves metrics and probes; each feature adds its own
// paths.
// Thread: the main thread, except where noted. Errors: 404 for an unknown path. A handler checks its caller itself.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "dataplane/server/probes/ops.h"
#include "shared/httpd/server.h"
#include "shared/metrics/metrics.h"
#include "shared/uv/mailbox.h"

namespace aurora::server {

class OpsRoutes {
 public:
  using Handler = std::function<void(const httpd::Request&, const httpd::Responder&)>;

  OpsRoutes(uv::Mailbox& mailbox, metrics::Registry& registry, probes::Ops& ops)
      : mailbox_(mailbox), registry_(registry), ops_(ops) {}

  void Add(std::string path, Handler handler);
  void Respond(const httpd::Request& request, const httpd::Responder& responder) const;

  // Any thread. The response is dropped if the main thread's mailbox is full.
  void SendLater(const httpd::Responder& responder, int status, std::string json) const;
  // Returns a function that calls SendLater with status 200.
  std::function<void(std::string json)> JsonLater(const httpd::Responder& responder) const;

 private:
  uv::Mailbox& mailbox_;
  metrics::Registry& registry_;
  probes::Ops& ops_;
  std::map<std::string, Handler> handlers_;
};

}  // namespace aurora::server
