// Call: one kind of call between nodes, with the types of its request and response. Each of these is a protobuf
// message, std::string for bytes that the caller and the handler encode themselves, or Empty.
// Thread: values. Errors: Internal for a response that does not parse.
#pragma once

#include <string>
#include <type_traits>

#include "absl/status/statusor.h"
#include "shared/base/time.h"

namespace aurora::peers {

// A receiver ignores the bytes, so a later version can put a message in their place.
struct Empty {};

template <class Payload>
std::string Serialize([[maybe_unused]] const Payload& payload) {
  if constexpr (std::is_same_v<Payload, Empty>) {
    return "";
  } else if constexpr (std::is_same_v<Payload, std::string>) {
    return payload;
  } else {
    return payload.SerializeAsString();
  }
}

template <class Payload>
bool Parse([[maybe_unused]] const std::string& bytes, [[maybe_unused]] Payload& payload) {
  if constexpr (std::is_same_v<Payload, Empty>) {
    return true;
  } else if constexpr (std::is_same_v<Payload, std::string>) {
    payload = bytes;
    return true;
  } else {
    return payload.ParseFromString(bytes);
  }
}

template <class RequestType, class ResponseType>
struct Call {
  using Request = RequestType;
  using Response = ResponseType;

  // Returns the same call for a caller that has a deadline of its own.
  constexpr Call Within(Duration other) const { return {name, other}; }

  // Passes on the error of a node that has not responded.
  absl::StatusOr<Response> Decode(const absl::StatusOr<std::string>& bytes) const {
    if (!bytes.ok()) {
      return bytes.status();
    }
    Response response;
    if (!Parse(*bytes, response)) {
      return absl::InternalError("its response cannot be read");
    }
    return response;
  }

  const char* name;  // It identifies the call on the wire, and never changes.
  Duration timeout;
};

}  // namespace aurora::peers
