// LedgerSocket: passes the requests of the data plane's loops, one connection each, to a handler.
// Thread: the control loop. Errors: the response to a loop that has gone is dropped.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "aurora/v1/objects.pb.h"
#include "shared/uv/packets.h"

namespace aurora::objects {

class LedgerSocket {
 public:
  using Respond = std::function<void(v1::LedgerResponse)>;
  using Handler = std::function<void(const v1::LedgerRequest& request, Respond respond)>;

  static absl::StatusOr<std::unique_ptr<LedgerSocket>> Open(uv::Loop& loop, const std::string& path, Handler handler);
  ~LedgerSocket();

 private:
  class Connection;
  explicit LedgerSocket(Handler handler) : handler_(std::move(handler)) {}

  const Handler handler_;
  std::unique_ptr<uv::PacketListener> listener_;
  std::map<const Connection*, std::shared_ptr<Connection>> connections_;
  Connection* accepted_ = nullptr;  // the latest
};

}  // namespace aurora::objects
