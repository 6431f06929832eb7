// Workflow: the stage that shows an admitted request to the filters of its workflow, such as guardrails.
// Source: docs/internals/request-path.md#filters.
// Thread: one loop. Pure. Lifetime: one step.
// Always: a body that a filter has replaced is admitted again before the next filter or a provider sees it.
#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "dataplane/proxy/exchange/next.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

class EditJob;  // dataplane/proxy/exchange/request/body_jobs.h

class Workflow {
 public:
  // How far the workflow has come. It says where Run continues.
  enum class Position : uint8_t { kNotBegun, kSwitched, kFiltering };

  Workflow(ClientSide& client, Routing& routing, Waiting& waiting, Position& position)
      : context_(client.context()),
        client_(client),
        routing_(routing),
        attempts_(routing.attempts),
        waiting_(waiting),
        position_(position) {}

  // Begins the workflow, or continues it once a replaced body has been admitted.
  Next Run(Outbox& out);
  // The chosen target has another workflow, which must see the request as the first one got it.
  Next Switch();
  // Is called if the request may take a detour, and the table of paths has changed.
  Next OnNewDetours(Outbox& out);

 private:
  void PlanSwitches();
  Next Apply(Outbox& out);
  Rejected Precheck();
  Next Continue(Outbox& out);
  Next OnFiltered(RequestFilters::Result result, Outbox& out);
  Next Replace(RequestFilters::Result result, Outbox& out);
  Next ReplaceAsJob(const std::shared_ptr<EditJob>& job, Outbox& out);
  Next OnEdited(Outbox& out);
  Next OnReplaced();
  bool EditsTakeLong(std::span<const steps::Edit> edits) const;
  bool MustKeepCopy() const { return routing_.MayHandOver(context_) && !routing_.restart.has_copy(); }
  Next Pass();

  Context& context_;
  ClientSide& client_;
  Routing& routing_;
  Attempts& attempts_;
  Waiting& waiting_;
  Position& position_;
};

}  // namespace aurora::exchange
