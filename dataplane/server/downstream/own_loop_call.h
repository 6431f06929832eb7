// OwnLoopCall: the client's end of a websocket::LocalCall. Thread: the loop's.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "dataplane/server/loop/state.h"
#include "dataplane/websocket/sessions/responses/local_call.h"

namespace aurora::server {

class OwnLoopCall final : public websocket::LocalCall, private loop::WireObserver {
 public:
  OwnLoopCall(loop::LoopState& loop, Observer& observer)
      : loop_(loop),
        observer_(observer),
        wire_(loop.wires, *this),
        decoder_(http::Decoder::Kind::kResponse, loop.limits, &loop.head) {}

  // False: the other end is closed already.
  bool Start(std::unique_ptr<uv::TcpStream> stream, std::string_view request);
  void SetPaused(bool paused) override { paused ? wire_.Pause() : wire_.Resume(); }

 private:
  void OnWireOpen() override {}
  void OnWireData(std::span<char> bytes) override;
  void OnWireEof() override { End(); }
  void OnWireFailed(exchange::UpstreamFailure /*failure*/, std::string_view /*detail*/) override { End(); }
  void OnWireDrained() override {}
  void End();

  loop::LoopState& loop_;
  Observer& observer_;
  loop::Wire wire_;
  http::Decoder decoder_;
};

}  // namespace aurora::server
