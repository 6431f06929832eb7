#include "dataplane/main/explain_wiring.h"

#include <ctime>
#include <mutex>
#include <utility>

#include "dataplane/proxy/explain/explain.h"
#include "dataplane/proxy/explain/limits.h"
#include "dataplane/proxy/explain/models.h"
#include "dataplane/proxy/explain/providers.h"
#include "shared/config/hostport.h"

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

}  // namespace

ExplainWiring::ExplainWiring(const Workers& workers, const PublishedSnapshots& snapshots, OpsRoutes& routes)
    : workers_(workers), snapshots_(snapshots), routes_(routes) {
  routes.Add("/debug/exchanges",
             [this](const auto& request, const auto& responder) { ServeExchanges(request, responder); });
  routes.Add("/limits", [this](const auto& request, const auto& responder) { ServeLimits(request, responder); });
  routes.Add("/explain", [this](const auto& request, const auto& responder) { ServeExplain(request, responder); });
  routes.Add("/providers", [this](const auto& request, const auto& responder) { ServeProviders(request, responder); });
  routes.Add("/models", [this](const auto& request, const auto& responder) { ServeModels(request, responder); });
}

void ExplainWiring::ServeExchanges(const httpd::Request& request, const httpd::Responder& responder) const {
  if (!config::IsLoopbackHost(request.peer)) {
    responder.Send(403, "only callers on this machine may read this\n");
    return;
  }
  const auto report = std::make_shared<RunningReport>(routes_.JsonLater(responder));
  for (const auto& worker : workers_.all()) {
    worker->AddTo(report);
  }
}

// One loop responds, because all of them share the counters.
void ExplainWiring::ServeLimits(const httpd::Request& request, const httpd::Responder& responder) const {
  if (!config::IsLoopbackHost(request.peer)) {
    responder.Send(403, "this is for the control plane of this machine\n");
    return;
  }
  Worker* const worker = &workers_.first();
  if (request.query == "all=true") {
    worker->Post([worker, done = routes_.JsonLater(responder)] {
      worker->state().Refresh();
      done(explain::LinesOfLimits(worker->state().context));
    });
    return;
  }
  if (request.query == "instances=true") {
    worker->Post([worker, paths = request.body, done = routes_.JsonLater(responder)] {
      worker->state().Refresh();
      done(explain::LinesOfInstances(worker->state().context, paths));
    });
    return;
  }
  worker->Post([worker, key = std::string(request.Header("x-aurora-key")),
                person = std::string(request.Header("x-aurora-person")), done = routes_.JsonLater(responder)] {
    worker->state().Refresh();
    done(explain::StateOfLimits(worker->state().context, key, person));
  });
}

void ExplainWiring::ServeExplain(const httpd::Request& request, const httpd::Responder& responder) const {
  if (!config::IsLoopbackHost(request.peer) || request.method != http::Method::kPost) {
    responder.Send(403, "this is for the control plane of this machine\n");
    return;
  }
  const auto asked =
      std::make_shared<const explain::Asked>(explain::Asked{.key = std::string(request.Header("x-aurora-key")),
                                                            .path = std::string(request.Header("x-aurora-path")),
                                                            .body = request.body,
                                                            .person = std::string(request.Header("x-aurora-person"))});
  const auto collected = std::make_shared<Collected<explain::Explanation>>(routes_.JsonLater(responder));
  for (const auto& worker : workers_.all()) {
    worker->Post([loop = worker.get(), asked, collected] {
      loop->state().Refresh();
      collected->Add(explain::Explain(loop->state().context, *asked));
    });
  }
}

void ExplainWiring::ServeProviders(const httpd::Request& request, const httpd::Responder& responder) const {
  if (!config::IsLoopbackHost(request.peer)) {
    responder.Send(403, "this is for the control plane of this machine\n");
    return;
  }
  const auto collected = std::make_shared<Collected<std::vector<explain::ProviderSeen>>>(routes_.JsonLater(responder));
  for (const auto& worker : workers_.all()) {
    worker->Post([loop = worker.get(), models = request.query == "models=true", collected] {
      loop->state().Refresh();
      collected->Add(explain::SeenOf(loop->state().context, models));
    });
  }
}

void ExplainWiring::ServeModels(const httpd::Request& request, const httpd::Responder& responder) const {
  const std::shared_ptr<const model::Catalog> catalog = snapshots_.Catalog();
  if (!config::IsLoopbackHost(request.peer) || catalog == nullptr) {
    responder.Send(catalog == nullptr ? 503 : 403, "this is for the control plane of this machine\n");
    return;
  }
  responder.Send(200, explain::ServedModels(*catalog, std::time(nullptr)));
}

}  // namespace aurora::server
