// ExplainWiring: the reports that operators request through the control plane: what runs now, what would become of a
// request, and the state of limits, providers and models.
// Thread: the main thread; each report is computed on the loops. Errors: 403 for a caller on another machine; 503 from
// /models without a policy. Always: a report changes nothing.
#pragma once

#include "dataplane/main/ops_routes.h"
#include "dataplane/main/published_snapshots.h"
#include "dataplane/main/workers.h"

namespace aurora::server {

class ExplainWiring {
 public:
  ExplainWiring(const Workers& workers, const PublishedSnapshots& snapshots, OpsRoutes& routes);

 private:
  void ServeExchanges(const httpd::Request& request, const httpd::Responder& responder) const;
  void ServeLimits(const httpd::Request& request, const httpd::Responder& responder) const;
  void ServeExplain(const httpd::Request& request, const httpd::Responder& responder) const;
  void ServeProviders(const httpd::Request& request, const httpd::Responder& responder) const;
  void ServeModels(const httpd::Request& request, const httpd::Responder& responder) const;

  const Workers& workers_;
  const PublishedSnapshots& snapshots_;
  const OpsRoutes& routes_;
};

}  // namespace aurora::server
