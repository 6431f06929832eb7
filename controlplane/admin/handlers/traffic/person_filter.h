// People are recorded in lower case, but the paths of keys are case-sensitive, and /Web and /web may be two teams. So a
// filter is first applied as it was typed. Source: docs/usage.md. Internal to controlplane/admin/handlers.
// Always: a caller gets nothing from outside its own path.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "controlplane/admin/handlers/handlers.h"

namespace aurora::admin {

// The path with its last segment in lower case. "" if that is the same path, or one that the caller may not see.
std::string PathAsPerson(const Caller& caller, const std::string& typed_path);
// Calls `then` on the store's thread. It gets true if the store cannot be read.
void HasKeysAt(store::Store& store, const std::string& typed_path, std::function<void(bool)> then);

// Wraps `reply`. If the response is empty and the filter's path has no keys, the call is repeated with PathAsPerson.
template <class Request, class Response, class IsEmpty>
Reply<Response> OrAsPerson(Handlers& handlers, store::Store& store, const Caller& caller, const Request& request,
                           IsEmpty is_empty, Reply<Response> reply) {
  const std::string person = PathAsPerson(caller, request.filter().user_path());
  if (person.empty()) {
    return reply;
  }
  const auto shared = std::make_shared<Reply<Response>>(std::move(reply));
  return [=, &handlers, &store](absl::StatusOr<Response> response) {
    if (!response.ok() || !is_empty(*response)) {
      (*shared)(std::move(response));
      return;
    }
    HasKeysAt(store, request.filter().user_path(), [=, &handlers](bool has_keys) {
      Request again = request;
      again.mutable_filter()->set_user_path(person);
      has_keys ? (*shared)(response) : handlers.Handle(caller, again, std::move(*shared));
    });
  };
}

}  // namespace aurora::admin
