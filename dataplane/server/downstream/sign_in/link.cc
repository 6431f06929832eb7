#include "dataplane/server/downstream/sign_in/link.h"

#include "shared/signin/record.h"

namespace aurora::server {

uint64_t SignInLink::Send(const signin::Request& request, Done done) {
  if (socket_ == nullptr) {
    socket_ = uv::PacketSocket::Connect(loop_, path_, this).value_or(nullptr);
  }
  const uint64_t number = ++number_;
  if (socket_ == nullptr || waiting_.size() >= kWaitingMax || !socket_->Send(signin::Encode(number, request))) {
    done(signin::TryAgain("The control plane of this node is down or busy. Try again."));
  } else {
    waiting_.emplace(number, std::move(done));
  }
  return number;
}

void SignInLink::OnPacket(std::string_view packet) {
  uint64_t number = 0;
  signin::Response response;
  signin::RecordReader{packet}(number, response);
  if (const auto waiting = waiting_.extract(number)) {
    waiting.mapped()(std::move(response));
  }
}

void SignInLink::OnPacketsClosed() {
  socket_.reset();
  while (!waiting_.empty()) {
    waiting_.extract(waiting_.begin())
        .mapped()(signin::OutcomeUnknown("The control plane of this node has stopped. Try again."));
  }
}

}  // namespace aurora::server
