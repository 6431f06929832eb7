// ClientConnection: one client with its requests, one after another: bytes -> Decoder -> Exchange -> Outbox -> bytes.
// Thread: the loop's. Memory: the object, its stream and, while a request runs, an Exchange. Pipelined bytes are stored
// only if there are any (at most kPipelinedMax, then reading stops). They wait for the running request and for a client
// that is blocked.
// Lifetime: owned by the Worker; Gone() destroys it after the callbacks of the iteration.
// Always: there is one exchange at a time, and the loop's Outbox is carried out before any callback returns. A request
// that this node may not serve runs as a Forward (client_failover.cc). A request changes between Exchange and Forward
// only while nothing of it was executed. MCP messages and WebSocket sessions run as a Handler instead of an Exchange.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "dataplane/proxy/handler/handler.h"
#include "dataplane/proxy/peer_forward/forward.h"
#include "dataplane/server/downstream/admin_forward.h"
#include "dataplane/server/downstream/local_reply.h"
#include "dataplane/server/downstream/parked_upstream.h"
#include "dataplane/server/downstream/request_source.h"
#include "dataplane/server/downstream/running_call.h"
#include "dataplane/server/loop/state.h"
#include "dataplane/server/loop/wire.h"
#include "dataplane/server/upstream/connection.h"

namespace aurora::server {

class ClientConnection;

class ClientOwner {
 public:
  virtual ~ClientOwner() = default;
  virtual void Gone(ClientConnection& connection) = 0;
  virtual std::unique_ptr<exchange::Handler> MakeHandler(const routes::RouteInfo& route, const RequestSource& source,
                                                         std::function<void()> wake) = 0;
};

class ClientConnection final : private loop::WireObserver,
                               private upstream::UpstreamUser,
                               private loop::TimerEntry,
                               private loop::TurnTaker {
 public:
  // `remote` is the address of the other end. `from_peer`: the connection arrived on cluster.peer_listen.
  ClientConnection(loop::LoopState& loop, ClientOwner& owner, const IpAddress& remote, bool from_peer);

  void Start(std::unique_ptr<uv::TcpStream> stream, std::unique_ptr<tls::Session> session);
  // The loop has a newer policy. A running request ends if its key is no longer valid.
  void PolicyChanged();
  // Another node leads, our own gate has opened or closed, or the loop has a new table of detours.
  void RoleChanged();
  // As in forward::Forward.
  bool Awaits(uint64_t peer_id) const { return busy() && forward_ != nullptr && forward_->Awaits(peer_id); }
  void PeerFrozen(uint64_t peer_id);
  // The process ends. A running request gets an answer that says so, a stream an error event.
  void ShutDown();
  // The next answer whose head is not out yet is the last. Without one, the connection is closed after `idle`.
  void CloseWhenDone(Duration idle);
  // Ends a WebSocket session or an MCP stream of notifications at a point where its client can connect again.
  void EndSession();
  // Ends the running request; the client sees an abort.
  void Cut();
  size_t queued_bytes() const { return wire_.queued_bytes(); }
  bool busy() const { return phase_ == Phase::kBusy; }
  // The exchange that runs; null between requests, and while a request runs as a Forward.
  const exchange::Exchange* running() const { return busy() ? exchange_.get() : nullptr; }

  size_t owner_index = 0;  // used by the Worker

 private:
  enum class Phase : uint8_t {
    kIdle,       // between requests, or while a head arrives
    kBusy,       // an exchange runs
    kDiscard,    // answered; the rest of the request's body is dropped
    kFlushing,   // the last bytes are being sent, then the connection closes
    kLingering,  // FIN was sent. Further input is dropped, because an RST would destroy the answer
    kClosed,
  };
  static constexpr size_t kPipelinedMax = 64 * 1024;
  // Size of the first read of a request. The rest of a longer body is read directly into its final place, without a
  // copy.
  static constexpr size_t kFirstReadBytes = 16 * 1024;
  static constexpr size_t kDiscardMax = 1024 * 1024;
  static constexpr uint64_t kLargeBytes = 1024 * 1024;

  std::span<char> WireRoom() override;
  void OnWireOpen() override {}
  void OnWireData(std::span<char> bytes) override;
  void OnWireEof() override;
  void OnWireFailed(exchange::UpstreamFailure failure, std::string_view detail) override;
  void OnWireDrained() override;
  void OnWireFlushed() override;
  void OnUpstreamReady() override;
  void OnUpstreamFailed(exchange::UpstreamFailure failure, std::string_view detail) override;
  void OnUpstreamHead(const http::Head& head) override;
  void OnUpstreamBody(std::string_view bytes) override;
  void OnUpstreamEnd(bool reusable) override;
  void OnUpstreamBatch() override;
  void OnUpstreamDrained() override;
  void OnDeadline() override;
  Duration OnTurn() override;

  template <class F>
  void Step(F&& f) {
    if (exchange_ != nullptr) [[likely]] {
      f(*exchange_);
    } else if (handler_ != nullptr) {
      f(*handler_);
    } else if (forward_ != nullptr) {
      f(*forward_);
    } else {
      f(*admin_);
    }
  }

  void Process(std::string_view in);
  void OnHead();
  bool TakeTurn();
  void PaceReading();
  memory::Owner caller() const {
    return exchange_ != nullptr  ? exchange_->owner()
           : handler_ != nullptr ? handler_->owner()
           : forward_ != nullptr ? forward_->owner()
                                 : memory::Owner();
  }
  // A guardrail of the request has called a model.
  void ChargeCall(const steps::Call& call, std::string_view body);
  void Open(const http::Head& head);
  void OnBytesAfterRequest(std::string_view in);
  bool MayServe(const http::Head& head);
  // This node has not caught up with its cluster, and another one may serve meanwhile.
  bool PassesOn() const {
    return loop_.failover != nullptr && loop_.context.admission != exchange::Admission::kOpen;
  }
  bool StaysHere(const http::Head& head);
  void ReturnToPeer(const http::Head& head);
  void HandOver(const detours::Path* detour, bool for_service);
  void HandOverToPeer(const detours::Path* detour, bool for_service);
  void ServeAfterAll();
  void LookAtGate();
  void Reply(const LocalReply& reply);
  void OnFramingError(const http::Error& error);
  void DrainIfLong();
  void Drain();
  struct Delivery {
    bool client_lost = false;
    bool upstream_lost = false;
    bool client_blocked = false;    // became true during this step
    bool upstream_blocked = false;  // became true during this step
  };
  Delivery Deliver();
  void Park(uint8_t parking);
  void Dial(const model::Provider& provider, bool fresh);
  void Ask(std::shared_ptr<const steps::CallData> call);
  void FinishExchange(bool close);
  void Report(const model::UsageRecord& record);
  void NoteRejectedKey();
  void NextRequest();
  void AwaitRequest();
  void CloseAfterFlush(bool linger);
  void KeepLingering();
  void FlushDone();
  void Close();

  loop::LoopState& loop_;
  ClientOwner& owner_;
  loop::Wire wire_;
  http::Decoder decoder_;
  RequestSource source_;
  std::unique_ptr<exchange::Exchange> exchange_;
  std::unique_ptr<exchange::Handler> handler_;
  std::unique_ptr<AdminForward> admin_;
  std::unique_ptr<RunningCall> call_;  // while the request waits for a reply
  std::unique_ptr<forward::Forward> forward_;
  forward::SavedHead saved_;      // head of an admitted request that may be handed over
  std::string_view page_lines_;   // of its caller
  upstream::UpstreamConnection* upstream_ = nullptr;
  std::unique_ptr<ParkedUpstream> parked_;
  std::string pipelined_;
  std::string rejected_key_;  // the redacted key of a request whose headers have led to 401
  size_t discarded_ = 0;
  Instant lingers_since_;
  Duration last_idle_;  // with close_when_done_: how long it still waits for a request
  Phase phase_ = Phase::kIdle;
  http::Method method_ = http::Method::kOther;
  model::Endpoint begun_ = model::Endpoint::kOther;
  const model::Provider* dialled_ = nullptr;  // the provider dialled last, in the exchange's snapshot
  uint8_t dial_count_ = 0;
  uint8_t detours_left_ = 0;
  bool may_offload_ = false;  // the current request, because the policy of this node is outdated
  uint8_t last_failure_ =
      loop::kFailures;               // why the next dial is a retry; kFailures = because of the answer's status
  bool request_over_ = false;  // the end of the request was reported
  bool head_begun_ = false;    // the head timeout is running
  bool client_blocked_ = false;
  bool upstream_blocked_ = false;
  bool asking_ = false;  // Ask is running; its caller drains the outbox
  bool close_when_done_ = false;
  bool websocket_ = false;  // the request is a handshake, so the bytes after it are no further request
  bool linger_ = false;
  bool large_ = false;  // the time that exchange_ takes of the loop is charged to its key
  forward::Arrival arrival_ = forward::Arrival::kServe;  // set together with forward_
  const bool from_peer_;
};

}  // namespace aurora::server
