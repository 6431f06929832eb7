// OnWorker: answers a call from a file, on the worker's thread. Internal to controlplane/admin/handlers. Thread: the
// reply runs on the worker's thread. Errors: ResourceExhausted if too many questions wait or the answer takes too long.
#pragma once

#include <memory>
#include <utility>

#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/usage/worker.h"
#include "shared/base/status.h"

namespace aurora::admin {

// `ask`: absl::StatusOr<Response>().
template <class Response, class Ask>
void OnWorker(traffic::Worker& worker, Reply<Response> reply, Ask ask) {
  traffic::Worker::Task task = [reply, ask = std::move(ask)](bool run) mutable {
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

}  // namespace aurora::admin
