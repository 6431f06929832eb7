// An admin call with its caller, as one node passes it to another. Source: proto/aurora/v1/forwarded.proto.
// Thread: pure functions.
#pragma once

#include <string>

#include "aurora/v1/forwarded.pb.h"
#include "controlplane/admin/handlers/handlers.h"

namespace aurora::admin {

inline std::string EncodeCall(const Caller& caller, const std::string& method, const std::string& request) {
  v1::ForwardedCall call;
  call.set_method(method);
  call.set_request(request);
  call.set_actor(caller.actor);
  call.set_address(caller.address);
  call.set_role(caller.role);
  call.set_user_path(caller.user_path);
  call.set_token_id(caller.token_id);
  call.set_expires_ms(caller.expires_ms);
  call.set_if_match(caller.if_match);
  call.set_if_none_match(caller.if_none_match);
  call.set_explicit_zero(caller.explicit_zero);
  return call.SerializeAsString();
}

inline Caller CallerOf(const v1::ForwardedCall& call) {
  return {.actor = call.actor(),
          .address = call.address(),
          .role = call.role(),
          .user_path = call.user_path(),
          .token_id = call.token_id(),
          .expires_ms = call.expires_ms(),
          .if_match = call.if_match(),
          .if_none_match = call.if_none_match(),
          .explicit_zero = call.explicit_zero()};
}

}  // namespace aurora::admin
