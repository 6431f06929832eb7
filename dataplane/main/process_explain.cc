// Process, what operators ask of it through the control plane: what runs now, and what would become of a request.
#include <charconv>
#include <ctime>
#include <mutex>

#include "dataplane/main/process.h"
#include "dataplane/proxy/explain/explain.h"
#include "dataplane/proxy/explain/limits.h"
#include "dataplane/proxy/explain/models.h"
#include "dataplane/proxy/explain/providers.h"
#include "shared/config/hostport.h"

namespace aurora::server {
namespace {

// Collects what the loops say. The last one that lets go of it answers; a loop that does not run says nothing.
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

// Any thread may call what it returns.
std::function<void(std::string json)> Process::AnswerLater(const httpd::Responder& responder) {
  return [this, responder](std::string json) {
    (void)mailbox_->Post([responder, json = std::move(json)]() mutable {
      responder.Send({.status = 200, .content_type = "application/json", .headers = {}, .body = std::move(json)});
    });
  };
}

void Process::AnswerExchanges(const httpd::Request& request, const httpd::Responder& responder) {
  if (!config::IsLoopbackHost(request.peer)) {
    responder.Send(403, "only callers on this machine may read this\n");
    return;
  }
  const auto report = std::make_shared<RunningReport>(AnswerLater(responder));
  for (const auto& worker : workers_) {
    worker->AddTo(report);
  }
}

// One loop answers, because all of them share the counters.
void Process::AnswerLimits(const httpd::Request& request, const httpd::Responder& responder) {
  if (!config::IsLoopbackHost(request.peer)) {
    responder.Send(403, "this is for the control plane of this machine\n");
    return;
  }
  Worker* const worker = workers_.front().get();
  if (request.query == "all=true") {
    worker->Post([worker, done = AnswerLater(responder)] {
      worker->state().Refresh();
      done(explain::LinesOfLimits(worker->state().context));
    });
    return;
  }
  if (request.query == "instances=true") {
    worker->Post([worker, paths = request.body, done = AnswerLater(responder)] {
      worker->state().Refresh();
      done(explain::LinesOfInstances(worker->state().context, paths));
    });
    return;
  }
  worker->Post([worker, key = std::string(request.Header("x-aurora-key")),
                person = std::string(request.Header("x-aurora-person")), done = AnswerLater(responder)] {
    worker->state().Refresh();
    done(explain::StateOfLimits(worker->state().context, key, person));
  });
}

// The body is "+" and the page, or empty if this node does not have the response.
void Process::AnswerResponsePage(const httpd::Request& request, const httpd::Responder& responder) {
  if (!config::IsLoopbackHost(request.peer) || request.method != http::Method::kPost) {
    responder.Send(403, "this is for the control plane of this machine\n");
    return;
  }
  const std::string_view text = request.Header("x-aurora-offset");
  size_t offset = 0;
  std::from_chars(text.data(), text.data() + text.size(), offset);
  const std::optional<std::string> page =
      responses_ == nullptr ? std::nullopt
                            : responses_->Page(request.body, request.Header("x-aurora-id"), uv::Loop::Now(), offset);
  responder.Send(200, page.has_value() ? "+" + *page : "");
}

void Process::AnswerExplain(const httpd::Request& request, const httpd::Responder& responder) {
  if (!config::IsLoopbackHost(request.peer) || request.method != http::Method::kPost) {
    responder.Send(403, "this is for the control plane of this machine\n");
    return;
  }
  const auto asked =
      std::make_shared<const explain::Asked>(explain::Asked{.key = std::string(request.Header("x-aurora-key")),
                                                            .path = std::string(request.Header("x-aurora-path")),
                                                            .body = request.body,
                                                            .person = std::string(request.Header("x-aurora-person"))});
  const auto collected = std::make_shared<Collected<explain::Explanation>>(AnswerLater(responder));
  for (const auto& worker : workers_) {
    worker->Post([loop = worker.get(), asked, collected] {
      loop->state().Refresh();
      collected->Add(explain::Explain(loop->state().context, *asked));
    });
  }
}

void Process::AnswerProviders(const httpd::Request& request, const httpd::Responder& responder) {
  if (!config::IsLoopbackHost(request.peer)) {
    responder.Send(403, "this is for the control plane of this machine\n");
    return;
  }
  const auto collected = std::make_shared<Collected<std::vector<explain::ProviderSeen>>>(AnswerLater(responder));
  for (const auto& worker : workers_) {
    worker->Post([loop = worker.get(), models = request.query == "models=true", collected] {
      loop->state().Refresh();
      collected->Add(explain::SeenOf(loop->state().context, models));
    });
  }
}

void Process::AnswerModels(const httpd::Request& request, const httpd::Responder& responder) {
  const std::shared_ptr<const model::Catalog> catalog = CatalogNow();
  if (!config::IsLoopbackHost(request.peer) || catalog == nullptr) {
    responder.Send(catalog == nullptr ? 503 : 403, "this is for the control plane of this machine\n");
    return;
  }
  responder.Send(200, explain::ServedModels(*catalog, std::time(nullptr)));
}

void Process::AnswerTrial(const httpd::Request& request, const httpd::Responder& responder) {
  const std::shared_ptr<const model::Catalog> catalog = CatalogNow();
  if (!config::IsLoopbackHost(request.peer) || request.method != http::Method::kPost || catalog == nullptr) {
    responder.Send(catalog == nullptr ? 503 : 403, "this is for the control plane of this machine\n");
    return;
  }
  if (trials_ == nullptr) {
    trials_ = std::make_unique<ProviderTrials>(loop_, ProxyFor());
  }
  trials_->Run(catalog, request.Header("x-aurora-provider"), [responder](std::string json) {
    responder.Send({.status = 200, .content_type = "application/json", .headers = {}, .body = std::move(json)});
  });
}

}  // namespace aurora::server
