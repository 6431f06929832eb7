#include "dataplane/main/explain_wiring.h"

#include <ctime>
#include <mutex>
#include <utility>

#include "dataplane/proxy/explain/explain.h"
#include "dataplane/proxy/explain/limits.h"
#include "dataplane/proxy/explain/models.h"
#include "dataplane/proxy/explain/providers.h"

namespace aurora::server {
namespace {

// Collects a part from each loop. The last one to release it responds; a loop that does not run adds nothing.
template <class Part>
class Collected {
 public:
  explicit Collected(std::function<void(std::string json)> done) : done_(std::move(done)) {}
  ~Collected() { done_(explain::JsonOf(loops_)); }
  Collected(const Collected&) = delete;
  Collected& operator=(const Collected&) = delete;

  void Add(Part part) {
    const std::lock_guard lock(mutex_);
    loops_.push_back(std::move(part));
  }

 private:
  const std::function<void(std::string json)> done_;
  std::mutex mutex_;
  std::vector<Part> loops_;  // guarded by mutex_
};

// Returns the error of each provider that has been probed, or "" if it was reached.
reach::ByName<std::string> ProbeErrorsOf(const reach::Monitor& monitor) {
  reach::ByName<std::string> errors;
  if (monitor.view().peers.empty()) {
    return errors;  // A node without peers has stopped probing, so its results are outdated.
  }
  for (const auto& [provider, reachability] : monitor.view().probed) {
    const reach::Reachability::State& state = reachability.state();
    if (state.lost) {
      errors[provider] = std::string(reach::NameOf(state.cause)) + (state.detail.empty() ? "" : ": ") + state.detail;
    } else if (state.reached && !state.loopback) {
      errors[provider] = "";
    }
  }
  return errors;
}

void AddProbeErrors(const reach::ByName<std::string>& errors, std::vector<explain::ProviderSeen>& providers) {
  for (explain::ProviderSeen& provider : providers) {
    if (const auto found = errors.find(provider.name); found != errors.end()) {
      provider.probe_error = found->second;
    }
  }
}

}  // namespace

ExplainWiring::ExplainWiring(const Workers& workers, const PublishedSnapshots& snapshots, const reach::Monitor& reach,
                             ControlCalls& calls)
    : workers_(workers), snapshots_(snapshots), reach_(reach) {
  calls.Add(DataPlaneCall::kListExchanges, std::bind_front(&ExplainWiring::ServeExchanges, this));
  for (const auto call :
       {DataPlaneCall::kListLimits, DataPlaneCall::kListAllLimits, DataPlaneCall::kListLimitsOfPaths}) {
    calls.Add(call, std::bind_front(&ExplainWiring::ServeLimits, this));
  }
  calls.Add(DataPlaneCall::kExplain, std::bind_front(&ExplainWiring::ServeExplain, this));
  calls.Add(DataPlaneCall::kListProviders, std::bind_front(&ExplainWiring::ServeProviders, this));
  calls.Add(DataPlaneCall::kListModels, std::bind_front(&ExplainWiring::ServeModels, this));
}

void ExplainWiring::ServeExchanges(const DataPlaneCall& /*call*/, const channel::Reply& reply) const {
  const auto report = std::make_shared<RunningReport>(reply);
  for (const auto& worker : workers_.all()) {
    worker->AddTo(report);
  }
}

// One loop responds, because all of them share the counters.
void ExplainWiring::ServeLimits(const DataPlaneCall& call, const channel::Reply& reply) const {
  Worker* const worker = &workers_.first();
  worker->Post([worker, call, reply] {
    worker->state().Refresh();
    auto& context = worker->state().context;
    if (call.has_list_all_limits()) {
      reply(explain::LinesOfLimits(context));
    } else if (call.has_list_limits_of_paths()) {
      reply(explain::LinesOfInstances(context, call.list_limits_of_paths()));
    } else {
      reply(explain::StateOfLimits(context, call.list_limits().auth_key_id(), call.list_limits().person(),
                                   call.list_limits().states()));
    }
  });
}

void ExplainWiring::ServeExplain(const DataPlaneCall& call, const channel::Reply& reply) const {
  const DataPlaneCall::Explain& request = call.explain();
  const auto asked = std::make_shared<const explain::Asked>(
      explain::Asked{.key = request.auth_key_id(),
                     .path = request.path(),
                     .body = request.body(),
                     .person = request.person(),
                     .headers = {request.headers().begin(), request.headers().end()}});
  const auto collected = std::make_shared<Collected<explain::Explanation>>(reply);
  for (const auto& worker : workers_.all()) {
    worker->Post([loop = worker.get(), asked, collected] {
      loop->state().Refresh();
      collected->Add(explain::Explain(loop->state().context, *asked));
    });
  }
}

void ExplainWiring::ServeProviders(const DataPlaneCall& call, const channel::Reply& reply) const {
  const auto collected = std::make_shared<Collected<std::vector<explain::ProviderSeen>>>(reply);
  for (const auto& worker : workers_.all()) {
    worker->Post([loop = worker.get(), wanted = call.list_providers(), probes = ProbeErrorsOf(reach_), collected] {
      loop->state().Refresh();
      std::vector<explain::ProviderSeen> seen = explain::SeenOf(loop->state().context, wanted.with_models());
      explain::AddCauses(loop->state().context, seen);
      AddProbeErrors(probes, seen);
      collected->Add(std::move(seen));
    });
  }
}

void ExplainWiring::ServeModels(const DataPlaneCall& /*call*/, const channel::Reply& reply) const {
  const std::shared_ptr<const model::Catalog> catalog = snapshots_.Catalog();
  if (catalog == nullptr) {
    reply(NoPolicyYet());
    return;
  }
  reply(explain::ServedModels(*catalog, std::time(nullptr)));
}

}  // namespace aurora::server
