// LedgerSocket: passes the requests of the data plane's loops, one connection each, to a handler.
// Thread: the control loop. Errors: the response to a loop that has gone is dropped.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "aurora/v1/objects.pb.h"
#include "shared/uv/packet_server.h"

namespace aurora::objects {

class LedgerSocket {
 public:
  using Respond = std::function<void(v1::LedgerResponse)>;
  using Handler = std::function<void(const v1::LedgerRequest& request, Respond respond)>;

  static absl::StatusOr<std::unique_ptr<uv::PacketServer>> Open(uv::Loop& loop, const std::string& path,
                                                                Handler handler);
};

}  // namespace aurora::objects
