#include "dataplane/main/plan_wiring.h"

#include <ctime>
#include <functional>
#include <memory>
#include <utility>

#include "dataplane/guardrails/engine/secret_prints.h"
#include "dataplane/main/limits_wiring.h"
#include "dataplane/plan/driver/access.h"
#include "dataplane/plan/driver/outages.h"
#include "dataplane/plan/driver/planner.h"
#include "dataplane/telemetry/metering/secrets.h"
#include "shared/base/status.h"

namespace aurora::server {
namespace {

// `evaluate` gets the decoded request and the Unix time.
template <class Request, class Evaluate>
std::function<channel::Result()> PlanJob(std::string bytes, Evaluate evaluate) {
  return [bytes = std::move(bytes), evaluate]() -> channel::Result {
    Request request;
    if (!request.ParseFromString(bytes)) {
      return InvalidArgument("the call cannot be read");
    }
    AURORA_ASSIGN_OR_RETURN(const auto response, evaluate(request, std::time(nullptr)));
    return response.SerializeAsString();
  };
}

// Returns one fingerprint on each line.
std::string FingerprintLines(const model::Catalog& catalog, const std::string& text) {
  std::string lines;
  for (const uint64_t fingerprint : guard::FingerprintsOfText(catalog.placeholder_key, text)) {
    lines += metering::FingerprintText(fingerprint) + "\n";
  }
  return lines;
}

}  // namespace

PlanWiring::PlanWiring(const config::Config& config, uv::Loop& loop, const PublishedSnapshots& snapshots,
                       ControlCalls& calls)
    : threads_(loop, kThreads) {
  calls.Add(DataPlaneCall::kReplay, [this, &config](const DataPlaneCall& call, const channel::Reply& reply) {
    Run(PlanJob<v1::ReplayRequest>(call.replay(), std::bind_front(plan::Evaluate, std::cref(config))), reply);
  });
  calls.Add(DataPlaneCall::kListContextWindows,
            [this, &config](const DataPlaneCall& call, const channel::Reply& reply) {
              const auto list = std::bind_front(plan::ListContextWindows, std::cref(config));
              Run(PlanJob<v1::ContextWindowsRequest>(call.list_context_windows(), list), reply);
            });
  calls.Add(DataPlaneCall::kReplayOutages, [this, &config](const DataPlaneCall& call, const channel::Reply& reply) {
    const auto replay = std::bind_front(plan::ReplayOutages, std::cref(config), QuotaRulesOf(config));
    Run(PlanJob<v1::OutageReplayRequest>(call.replay_outages(), replay), reply);
  });
  calls.Add(DataPlaneCall::kProbeGuardrail,
            [this, &config, &snapshots](const DataPlaneCall& call, const channel::Reply& reply) {
              const auto probe = [&config, name = call.probe_guardrail(), catalog = snapshots.Catalog()] {
                return catalog == nullptr ? NoPolicyYet() : plan::ProbeGuardrail(config, name, catalog);
              };
              Run(probe, reply);
            });
  calls.Add(DataPlaneCall::kListAccess, [this, &snapshots](const DataPlaneCall& call, const channel::Reply& reply) {
    const std::shared_ptr<const model::Snapshot> snapshot = snapshots.Latest();
    snapshot == nullptr
        ? reply(NoPolicyYet())
        : Run(PlanJob<v1::AccessQuery>(call.list_access(), std::bind_front(plan::SurveyAccess, snapshot)), reply);
  });
  calls.Add(DataPlaneCall::kFingerprintSecret,
            [this, &snapshots](const DataPlaneCall& call, const channel::Reply& reply) {
              const auto find = [text = call.fingerprint_secret(), catalog = snapshots.Catalog()] {
                return catalog == nullptr ? channel::Result(NoPolicyYet()) : FingerprintLines(*catalog, text);
              };
              Run(find, reply);
            });
}

void PlanWiring::Run(std::function<channel::Result()> job, const channel::Reply& reply) {
  if (plans_ == kPlansMax) {
    reply(ResourceExhausted("other plans are still running; try again"));
    return;
  }
  ++plans_;
  const auto result = std::make_shared<channel::Result>();
  threads_.Run([result, job = std::move(job)] { *result = job(); },
               [this, result, reply] {
                 --plans_;
                 reply(std::move(*result));
               },
               next_owner_++);
}

}  // namespace aurora::server
