// OpsRoutes: the paths of the port metrics.dataplane_listen: metrics, probes and /debug/exchanges.
// Thread: the main thread. Errors: 404 for an unknown path; 403 from /debug/exchanges for a caller on another machine.
// Always: no path changes state.
#pragma once

#include "dataplane/main/control_calls.h"
#include "dataplane/server/probes/ops.h"
#include "shared/httpd/server.h"
#include "shared/metrics/metrics.h"

namespace aurora::server {

class OpsRoutes {
 public:
  OpsRoutes(const ControlCalls& calls, metrics::Registry& registry, probes::Ops& ops)
      : calls_(calls), registry_(registry), ops_(ops) {}

  void Respond(const httpd::Request& request, const httpd::Responder& responder) const;

 private:
  void ListExchanges(const httpd::Request& request, const httpd::Responder& responder) const;

  const ControlCalls& calls_;
  metrics::Registry& registry_;
  probes::Ops& ops_;
};

}  // namespace aurora::server
