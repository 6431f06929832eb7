// OnWorker: answers a call from a file, on the worker's thread. Thread: the
// reply runs on the worker's thread. Errors: ResourceExhausted if too many questions wait or the answer takes too long.
#pragma once

#include <memory>
#include <utility>

#include "controlplane/service/service.h"
#include "shared/base/status.h"

namespace aurora::admin {

// `ask`: absl::StatusOr<Response>().
template <class Response, class Ask>
void OnWorker(service::Executor& worker, Reply<Response> reply, Ask ask) {
  service::Executor::Task task = [reply, ask = std::move(ask)](bool run) mutable {
    absl::StatusOr<Response> answer = run ? ask() : absl::StatusOr<Response>(Unavailable("this node is stopping"));
    if (absl::IsDeadlineExceeded(answer.status())) {
      answer = ResourceExhausted("the query takes too long; use a shorter time range");
    }
    reply(std::move(answer));
  };
  if (!worker.Post(task)) {
    reply(ResourceExhausted("too many queries are queued; try again"));
  }
}

// Answers from the log on the worker's thread, once the store has written what it was given before. So whoever got an
// answer finds the entry of that call. A log that can no longer be written can still be read.
template <class Response, class Store, class Ask>
void AfterWrites(Store& store, service::Executor& worker, Reply<Response> reply, Ask ask) {
  store.Read([](store::Reader&) { return absl::OkStatus(); },
             [&worker, reply, ask = std::move(ask)](const absl::Status&) { OnWorker<Response>(worker, reply, ask); });
}

}  // namespace aurora::admin
