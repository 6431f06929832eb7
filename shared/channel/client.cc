#include "shared/channel/client.h"

#include <utility>

#include "shared/channel/connection.h"

namespace aurora::channel {

Client::Client(uv::Loop& loop, Options options)
    : loop_(loop), options_(std::move(options)), timer_(loop, [this] { Expire(); }) {
  timer_.Unref();
}

Client::~Client() = default;

absl::Status Client::Connect() {
  if (connection_ != nullptr) {
    return absl::OkStatus();
  }
  Connection::Options options{std::bind_front(&Client::OnResult, this), [this] { OnClosed(); }};
  auto connection = std::make_unique<Connection>(std::move(options));
  auto socket = uv::PacketSocket::Connect(loop_, options_.runtime_dir + SocketOf(options_.service), connection.get());
  if (!socket.ok()) {
    return absl::UnavailableError(socket.status().message());
  }
  connection->Start(*std::move(socket));
  connection_ = std::move(connection);
  return absl::OkStatus();
}

absl::Status Client::Send(uint64_t id, std::string request) {
  AURORA_ASSIGN_OR_RETURN(const Message call, MakeCall(id, options_.service, options_.timeout, std::move(request)));
  AURORA_RETURN_IF_ERROR(Connect());
  return connection_->Send(call) ? absl::OkStatus() : Unavailable("the socket is full or closed");
}

uint64_t Client::Call(std::string request, Reply done) {
  const uint64_t id = ++last_id_;
  if (const absl::Status sent = Send(id, std::move(request)); !sent.ok()) {
    done(sent);
    return id;
  }
  waiting_.emplace(id, Waiting{std::move(done), uv::Loop::Now() + options_.timeout});
  timer_.StartAt(waiting_.begin()->second.deadline);
  return id;
}

void Client::OnResult(Message result) {
  if (const auto waiting = waiting_.extract(result.id)) {
    waiting.mapped().done(ResultOf(std::move(result)));
  }
}

// A callback may cancel other calls, or make new ones on a new connection.
void Client::OnClosed() {
  connection_.reset();
  const uint64_t last_sent = last_id_;
  while (!waiting_.empty() && waiting_.begin()->first <= last_sent) {
    waiting_.extract(waiting_.begin()).mapped().done(absl::AbortedError("the connection was closed"));
  }
}

void Client::Expire() {
  while (!waiting_.empty() && waiting_.begin()->second.deadline <= uv::Loop::Now()) {
    waiting_.extract(waiting_.begin()).mapped().done(absl::DeadlineExceededError("the call timed out"));
  }
  if (!waiting_.empty()) {
    timer_.StartAt(waiting_.begin()->second.deadline);
  }
}

}  // namespace aurora::channel
