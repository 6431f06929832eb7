// How the calls about the audit log get to the worker's thread. Internal to controlplane/admin/handlers/audit.
#pragma once

#include <memory>
#include <utility>

#include "controlplane/admin/usage/worker.h"
#include "controlplane/service/on_worker.h"

namespace aurora::admin {

// Completes the response of the members on the worker's thread. `add`: absl::StatusOr<bool>(Response*), false if it has
// no copy to add. Then a node id that no member has stays an error.
template <class Response, class Add>
Reply<Response> WithCopies(traffic::Worker& worker, Reply<Response> reply, Add add) {
  return [&worker, reply = std::move(reply), add = std::move(add)](absl::StatusOr<Response> answer) mutable {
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

}  // namespace aurora::admin
