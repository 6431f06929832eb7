// People are recorded in lower case, but the paths of keys are case-sensitive, and /Web and /web may be two teams. So a
// filter is first applied as it was typed. Source: docs/reference/usage.md. Internal to controlplane/admin/handlers.
// Always: a caller gets nothing from outside its own path.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/usage_copies/keeper.h"

namespace aurora::admin {

// The path with its last segment in lower case. "" if that is the same path, or one that the caller may not see.
std::string PathAsPerson(const Caller& caller, const std::string& typed_path);
// Calls `then` on another thread, with true if the path has keys or has ever had a request, or if a read fails. Rows
// that only an unreachable node has are not seen.
void IsPathInUse(store::Store& store, UsageKeeper& usage, const std::string& typed_path,
                 std::function<void(bool)> then);

class PersonFallback {
 public:
  PersonFallback(TrafficCalls& calls, store::Store& store, UsageKeeper& usage)
      : calls_(calls), store_(store), usage_(usage) {}

  // Wraps `reply`. If the response is empty and the filter's path is not in use, the call is repeated with
  // PathAsPerson. The range, the page and the other filters have no part in that choice.
  template <class Request, class Response, class IsEmpty>
  Reply<Response> Wrap(const Caller& caller, const Request& request, IsEmpty is_empty, Reply<Response> reply) const {
    const std::string person = PathAsPerson(caller, request.filter().user_path());
    if (person.empty()) {
      return reply;
    }
    return [=, *this, is_empty = std::move(is_empty)](absl::StatusOr<Response> response) {
      if (!response.ok() || !is_empty(*response)) {
        reply(std::move(response));
        return;
      }
      IsPathInUse(store_, usage_, request.filter().user_path(), [=, &calls = calls_](bool in_use) {
        Request again = request;
        again.mutable_filter()->set_user_path(person);
        in_use ? reply(response) : calls.Handle(caller, again, reply);
      });
    };
  }

 private:
  TrafficCalls& calls_;
  store::Store& store_;
  UsageKeeper& usage_;
};

}  // namespace aurora::admin
