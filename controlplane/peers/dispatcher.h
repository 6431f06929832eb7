// Dispatcher: passes a call from another node to its handler, and converts the request and the response.
// Thread: Handle before the first call arrives; Dispatch on any. A handler runs on that thread and must not block.
// Errors: Unimplemented for a call without a handler; InvalidArgument for a request that does not parse.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <type_traits>
#include <utility>

#include "controlplane/peers/calls.h"
#include "controlplane/peers/reply.h"
#include "shared/protojson/valid_text.h"

namespace aurora::peers {

// Callers take this error to mean that the node runs an earlier release.
absl::Status UnsupportedCall();

class Dispatcher {
 public:
  // `handler`: void(const Request&, admin::Reply<Response>). A call has at most one.
  template <class Request, class Response, class Handler>
  void Handle(const Call<Request, Response>& call, Handler handler) {
    Add(call.name, [handler = std::move(handler)](const std::string& bytes, const admin::Reply<Bytes>& reply) {
      Request request;
      if (!Parse(bytes, request)) {
        reply(absl::InvalidArgumentError("the query cannot be read"));
        return;
      }
      handler(request, Encoding<Response>(reply));
    });
  }

  bool Handles(const std::string& name) const { return handlers_.contains(name); }
  void Dispatch(const std::string& name, const std::string& request, const admin::Reply<Bytes>& reply) const;

 private:
  using EncodedHandler = std::function<void(const std::string&, const admin::Reply<Bytes>&)>;

  template <class Response>
  static admin::Reply<Response> Encoding(const admin::Reply<Bytes>& reply) {
    if constexpr (std::is_same_v<Response, Bytes>) {
      return reply;
    } else {
      return [reply](absl::StatusOr<Response> response) {
        if (!response.ok()) {
          reply(response.status());
          return;
        }

        // A client's text need not be UTF-8, and the caller could not parse a message that contains it.
        if constexpr (!std::is_same_v<Response, Empty>) {
          protojson::MakeTextValid(*response);
        }
        reply(Serialize(*response));
      };
    }
  }

  void Add(const std::string& name, EncodedHandler handler);

  std::map<std::string, EncodedHandler> handlers_;
};

}  // namespace aurora::peers
