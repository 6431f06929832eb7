// Client: one connection to the gateway, over HTTP or WebSocket. It follows its ClientPlan and writes what it receives
// into the History. Thread: one. Lifetime: it must outlive the events of the Kernel.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "dataplane/base/memory/arena.h"
#include "dataplane/websocket/codec/frame.h"
#include "shared/http/decoder.h"
#include "tests/sim/connection/history.h"

namespace aurora::connsim {

class Client final : private uv::StreamObserver {
 public:
  // Adds its connection and its requests to the history. `repeat`: its prompts have been sent before.
  Client(History& history, const ClientPlan& plan, bool repeat);
  // NOLINTNEXTLINE(bugprone-exception-escape): A shared_ptr owns every socket, so shared_from_this does not throw.
  ~Client() override { socket_->Close(); }

 private:
  void OnConnected(int error) override;
  void OnData(std::span<char> bytes) override;
  void OnEof() override;
  void OnStreamError(int error) override;

  void ScheduleMisbehavior();
  void ScheduleRequest();
  void SendRequest();
  void NoteSilence();
  void ReadHttp(std::string_view& in);
  void OnHead(const http::Head& head);
  void ReadFrames(std::string_view in);
  void EndReply(bool ended);
  void Abort();
  void Close(std::string_view why);

  const ClientPlan& plan() const { return connection_.plan; }
  // The one whose response comes next; null: none is outstanding.
  Request* awaited() { return answered_ < sent_ ? &history_.requests[connection_.requests[answered_]] : nullptr; }

  History& history_;
  const size_t number_;
  Connection& connection_;
  const std::shared_ptr<Socket> socket_ = std::make_shared<Socket>();
  uv::StreamObserver* const observer_ = this;
  const http::Limits limits_;
  http::HeadScratch scratch_;
  http::Decoder decoder_{http::Decoder::Kind::kResponse, limits_, &scratch_};
  websocket::Decoder frames_{false, size_t{16} << 20};
  memory::Arena arena_{0};
  size_t sent_ = 0;
  size_t answered_ = 0;
  size_t received_bytes_ = 0;
  Instant heard_;
  bool upgraded_ = false;
};

}  // namespace aurora::connsim
