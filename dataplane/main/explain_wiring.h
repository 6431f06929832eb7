// ExplainWiring: the reports that operators request through the control plane: what runs now, what would become of a
// request, and the state of limits, providers and models.
// Thread: the main thread; each report is computed on the loops. Errors: the list of models needs a policy.
// Always: a report changes nothing.
#pragma once

#include "dataplane/main/control_calls.h"
#include "dataplane/main/published_snapshots.h"
#include "dataplane/main/workers.h"
#include "dataplane/routing/reach/monitor.h"

namespace aurora::server {

class ExplainWiring {
 public:
  ExplainWiring(const Workers& workers, const PublishedSnapshots& snapshots, const reach::Monitor& reach,
                ControlCalls& calls);

 private:
  void ServeExchanges(const DataPlaneCall& call, const channel::Reply& reply) const;
  void ServeLimits(const DataPlaneCall& call, const channel::Reply& reply) const;
  void ServeExplain(const DataPlaneCall& call, const channel::Reply& reply) const;
  void ServeProviders(const DataPlaneCall& call, const channel::Reply& reply) const;
  void ServeModels(const DataPlaneCall& call, const channel::Reply& reply) const;

  const Workers& workers_;
  const PublishedSnapshots& snapshots_;
  const reach::Monitor& reach_;
};

}  // namespace aurora::server
