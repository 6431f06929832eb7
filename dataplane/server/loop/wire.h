// Wire: one TCP stream, plain or TLS, with the bytes that the kernel has not accepted yet. Source: shared/uv and
// shared/tls. Thread: one loop. Memory: the TLS session and the write queue, which are charged to the budget.
// Borrowing: the bytes given to OnWireData lie in the loop's read buffer or in WireRoom, followed by padding. Write
// copies only what the kernel did not accept.
// Errors: OnWireFailed is called once, and nothing after it. If Write itself notices the failure, it returns false
// instead.
// Lifetime: the owner must live until the end of the iteration in which it closes the wire (Loop::Retire).
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "dataplane/base/memory/body_budget.h"
#include "dataplane/proxy/exchange/exchange.h"
#include "dataplane/proxy/exchange/outbox.h"
#include "dataplane/server/loop/write_backlog.h"
#include "shared/tls/session.h"
#include "shared/uv/tcp.h"

namespace aurora::loop {

// Shared by the wires of one loop.
struct WireScratch {
  uv::Loop& loop;
  size_t high_watermark_bytes = 256 * 1024;
  size_t low_watermark_bytes = 64 * 1024;
  memory::BodyBudget* budget = nullptr;  // null: connections are not counted
  std::string plain = {};                // joined pieces, so that a write needs few TLS records
  std::string cipher = {};               // to be written; empty between writes
  std::string received = {};             // ciphertext, which is decrypted from here into its final place
};

class WireObserver {
 public:
  virtual ~WireObserver() = default;
  // Memory into which plain bytes may be read; empty = the loop's buffer (uv::StreamObserver::ReadRoom).
  virtual std::span<char> WireRoom() { return {}; }
  virtual void OnWireOpen() = 0;  // connected, or the TLS handshake is done
  virtual void OnWireData(std::span<char> bytes) = 0;
  virtual void OnWireEof() = 0;
  virtual void OnWireFailed(exchange::UpstreamFailure failure, std::string_view detail) = 0;
  virtual void OnWireDrained() = 0;  // was blocked, and the queue is below the low watermark again
  virtual void OnWireFlushed() {}    // the queue is empty
};

class Wire final : private uv::StreamObserver {
 public:
  Wire(WireScratch& scratch, WireObserver& observer)
      : scratch_(scratch), observer_(observer), charge_(scratch.budget) {}

  // Takes an accepted stream and begins to read. With a TLS session, OnWireOpen follows the handshake.
  void Accept(std::unique_ptr<uv::TcpStream> stream, std::unique_ptr<tls::Session> session);
  // OnWireOpen or OnWireFailed(kConnect) follows. Returns a uv error if connecting cannot start. May be called again
  // after a failure.
  [[nodiscard]] int Connect(const sockaddr_storage& address);
  // On a connected wire: OnWireOpen or OnWireFailed(kTls) follows.
  void StartTls(std::unique_ptr<tls::Session> session);

  // False: the stream is broken. Nothing more is reported about it. With `lent` (Outbox::lent), each iteration of the
  // loop writes a slice.
  [[nodiscard]] bool Write(const exchange::Pieces& pieces, const memory::SharedBytes* lent = nullptr);
  [[nodiscard]] bool Write(std::string_view bytes);
  // After Write has returned false: what the peer said before it closed is reported, then OnWireEof or OnWireFailed.
  void FailAfterRead();
  // The queue is above the high watermark, or memory is tight. OnWireDrained will follow.
  bool blocked() const { return blocked_; }
  size_t queued_bytes() const {
    return stream_ == nullptr ? 0 : stream_->write_queue_bytes() + (backlog_ == nullptr ? 0 : backlog_->bytes());
  }
  memory::ConnectionCharge& charge() { return charge_; }

  void Pause();
  void Resume();
  void Shutdown();  // sends FIN (and close_notify); no bytes may be queued
  void Abort();     // sends RST
  void Close();
  bool open() const { return stream_ != nullptr; }
  bool tls() const { return session_ != nullptr; }
  std::string PeerIp() const;
  int fd() const { return stream_ == nullptr ? -1 : stream_->fd(); }

 private:
  std::span<char> ReadRoom() override {
    return session_ == nullptr ? observer_.WireRoom() : CiphertextRoom();
  }
  void OnConnected(int error) override;
  void OnData(std::span<char> bytes) override;
  void OnEof() override;
  void OnStreamError(int error) override;
  void OnDrained() override;

  std::span<char> CiphertextRoom();
  bool ContinueHandshake();
  void OnCiphertext(std::span<char> bytes);
  bool WriteNow(const exchange::Pieces& pieces);
  bool WriteInSlices(const exchange::Pieces& pieces, const memory::SharedBytes* lent);
  bool WriteSlice();
  void Enqueue(std::string bytes);
  bool WriteTls(const exchange::Pieces& pieces);
  bool WritePlain(std::span<const iovec> slices, size_t bytes);
  bool Encrypt(std::string_view bytes);
  void OnWritten(int error);
  void Recount();
  bool FlushCiphertext();
  void Fail(exchange::UpstreamFailure failure, std::string_view detail);

  WireScratch& scratch_;
  WireObserver& observer_;
  std::unique_ptr<uv::TcpStream> stream_;
  std::unique_ptr<tls::Session> session_;
  std::unique_ptr<WriteBacklog> backlog_;  // While it exists, a write is queued whose end continues it.
  memory::ConnectionCharge charge_;
  size_t queue_memory_ = 0;  // a queued write keeps all its bytes until the last one is sent
  uint32_t queued_writes_ = 0;
  bool connected_ = false;
  bool handshaking_ = false;
  bool blocked_ = false;
};

}  // namespace aurora::loop
