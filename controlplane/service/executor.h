// Executor: runs the tasks of a service, which may block. Thread: Post from any; Stop on one.
// Always: every accepted task runs exactly once, with `run` false if the executor stopped before its turn.
#pragma once

#include <functional>
#include <utility>

#include "absl/functional/any_invocable.h"

namespace aurora::service {

class Executor {
 public:
  using Task = absl::AnyInvocable<void(bool run)>;

  virtual ~Executor() = default;

  // Waits for the running tasks and rejects later ones.
  virtual void Stop() = 0;
  // Returns false if too many tasks wait or the executor has stopped. `task` then still belongs to the caller.
  [[nodiscard]] virtual bool Post(Task& task) = 0;

  // For work that no caller waits for. It is dropped if Post rejects it, or if the executor stops first.
  void PostOrDrop(std::function<void()> work) {
    Task task = [work = std::move(work)](bool run) {
      if (run) {
        work();
      }
    };
    (void)Post(task);
  }
};

}  // namespace aurora::service
