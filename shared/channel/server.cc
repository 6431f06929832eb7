#include "shared/channel/server.h"

#include "shared/channel/connection.h"
#include "shared/rolepage/boottime.h"

namespace aurora::channel {

absl::Status Server::Listen(const std::string& path) {
  uv::PacketListener::Callbacks callbacks;
  callbacks.observer = [this]() -> uv::PacketObserver* {
    const uint64_t number = ++accepted_;
    Connection::Options options;
    options.on_message = std::bind_front(&Server::OnCall, this, number);
    options.on_closed = [this, number] { connections_.erase(number); };
    return (connections_[number] = std::make_shared<Connection>(std::move(options))).get();
  };
  callbacks.accepted = [this](std::unique_ptr<uv::PacketSocket> socket) {
    socket->EnableBacklog();
    connections_.at(accepted_)->Start(std::move(socket));
  };
  AURORA_ASSIGN_OR_RETURN(listener_, uv::PacketListener::Open(loop_, path, std::move(callbacks)));
  return absl::OkStatus();
}

void Server::OnCall(uint64_t connection, const Message& call) {
  if (call.deadline_ns != 0 && call.deadline_ns <= rolepage::BoottimeNs()) {
    return;  // the caller reports a timeout
  }
  const Reply reply = [weak = std::weak_ptr(connections_.at(connection)), id = call.id](Result result) {
    if (result.ok() && result->size() > kMessageBytesMax) {
      result = ResourceExhausted("the result is too large");
    }
    if (const std::shared_ptr<Connection> caller = weak.lock()) {
      const bool failed = !result.ok();
      std::string data = failed ? std::string(result.status().message()) : *std::move(result);
      (void)caller->Send({.id = id, .failed = failed, .data = std::move(data)});  // the caller has a deadline
    }
  };
  if (const auto handler = handlers_.find(call.service); handler != handlers_.end()) {
    handler->second(call.data, reply);
  } else {
    reply(NotFound("this process does not offer the service"));
  }
}

}  // namespace aurora::channel
