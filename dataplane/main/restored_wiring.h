// RestoredWiring: gives the loops and the control plane access to the fingerprints of restored secrets.
// Thread: the main thread.
#pragma once

#include "dataplane/guardrails/engine/policy.h"
#include "dataplane/guardrails/restored_driver/keeper.h"
#include "dataplane/main/control_calls.h"
#include "dataplane/main/published_snapshots.h"
#include "dataplane/server/downstream/worker.h"

namespace aurora::server {

class RestoredWiring {
 public:
  RestoredWiring(const config::Config& config, uv::Loop& loop, ControlCalls& calls) : keeper_(config, loop) {
    calls.Add(DataPlaneCall::kExchangeRestored, [this](const DataPlaneCall& call, const channel::Reply& reply) {
      reply(keeper_.Serve(call.exchange_restored()));
    });
  }

  void Wire(Worker::Options& worker) { worker.restored = &keeper_; }

  void Tick(const PublishedSnapshots& snapshots) {
    const auto snapshot = snapshots.Latest();
    const guard::Policy* const policy = snapshot == nullptr ? nullptr : snapshot->catalog->guards.get();
    keeper_.Tick(policy != nullptr && policy->remembers());
  }

 private:
  restored::Keeper keeper_;
};

}  // namespace aurora::server
