// How the calls about the audit log get to the worker's thread. Internal to controlplane/admin/handlers/audit.
#pragma once

#include <memory>
#include <utility>

#include "controlplane/admin/handlers/on_worker.h"

namespace aurora::admin {

// Completes the response of the members on the worker's thread. `add`: absl::StatusOr<bool>(Response*), false if it has
// no copy to add. Then a node id that no member has stays an error.
template <class Response, class Add>
Reply<Response> WithCopies(traffic::Worker& worker, Reply<Response> reply, Add add) {
  return [&worker, reply = std::move(reply), add](absl::StatusOr<Response> answer) mutable {
    if (!answer.ok() && !absl::IsNotFound(answer.status())) {
      reply(std::move(answer));
      return;
    }
    OnWorker<Response>(worker, std::move(reply), [add, answer = std::move(answer)]() -> absl::StatusOr<Response> {
      Response all = answer.value_or(Response());
      AURORA_ASSIGN_OR_RETURN(const bool any, add(&all));
      return any || answer.ok() ? absl::StatusOr<Response>(std::move(all)) : answer;
    });
  };
}

// Answers from the log on the worker's thread, once the store has written what it was given before. So whoever got an
// answer finds the entry of that call. A log that can no longer be written can still be read.
template <class Response, class Ask>
void AfterWrites(store::Store& store, traffic::Worker& worker, Reply<Response> reply, Ask ask) {
  store.Read([](store::Reader&) { return absl::OkStatus(); },
             [&worker, reply, ask = std::move(ask)](const absl::Status&) { OnWorker<Response>(worker, reply, ask); });
}

}  // namespace aurora::admin
