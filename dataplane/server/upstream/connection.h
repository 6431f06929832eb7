// UpstreamConnection: one connection to a provider. It resolves the name, connects, sets up proxy and TLS, then carries
// one request after another. Source: CONNECT is RFC 9110 9.3.6. Thread: the loop's. Memory: about 0.7 KiB with its
// stream while idle.
// Lifetime: owned by the UpstreamPool. `user` is the sender of the running request, null while the connection is idle.
// Borrowing: the Provider given to Start is used only until OnUpstreamReady/Failed. Errors: OnUpstreamFailed;
// afterwards the connection no longer exists.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/server/loop/state.h"
#include "dataplane/server/loop/timer_heap.h"
#include "dataplane/server/loop/wire.h"
#include "dataplane/server/upstream/dns_cache.h"
#include "shared/http/decoder.h"

namespace aurora::upstream {

inline constexpr std::string_view kDnsTimedOut = "DNS lookup timed out";

// The sender of a request on the connection. OnUpstreamBatch ends a group of Head/Body/End calls; carry out the outbox
// then.
class UpstreamUser {
 public:
  virtual ~UpstreamUser() = default;
  virtual void OnUpstreamReady() = 0;  // the connection was made just now
  virtual void OnUpstreamFailed(exchange::UpstreamFailure failure, std::string_view detail) = 0;
  virtual void OnUpstreamHead(const http::Head& head) = 0;
  virtual void OnUpstreamBody(std::string_view bytes) = 0;
  virtual void OnUpstreamEnd(bool reusable) = 0;
  virtual void OnUpstreamBatch() = 0;
  virtual void OnUpstreamDrained() = 0;
};

class UpstreamConnection final : private loop::WireObserver, private loop::TimerEntry, private DnsWaiter {
 public:
  UpstreamConnection(loop::LoopState& loop, UpstreamPool& pool, uint32_t pool_index);
  ~UpstreamConnection() override;

  // Starts connecting for `user`. The result comes later, never inside this call. `address`: to use instead of those of
  // the provider's name, unless a proxy resolves that.
  void Start(const model::Provider& provider, UpstreamUser& user,
             std::shared_ptr<tls::ClientContext> tls, std::string_view address = {});

  // Takes the idle connection for another request.
  void Lease(UpstreamUser& user);
  // The events of the running request go to another user.
  void HandTo(UpstreamUser& user) { user_ = &user; }
  // The response is complete, and the connection can be reused.
  void Idle();

  // False: the connection is broken.
  [[nodiscard]] bool Write(const exchange::Pieces& pieces, const memory::SharedBytes* lent = nullptr);
  void ExpectNoBody() {
    expect_no_body_ = true;
    decoder_.ExpectNoBody();
  }
  // Inside OnUpstreamHead of a 101: all further bytes are the body, and their end is a failure.
  void Upgrade() { upgraded_ = true; }
  // True if the peer has closed an idle connection, even if the loop has not read that yet.
  bool ended() const;
  std::string PeerIp() const { return wire_.PeerIp(); }
  bool blocked() const { return wire_.blocked(); }
  void ChargeTo(memory::Owner owner) { wire_.charge().PassTo(owner); }
  void Pause() { wire_.Pause(); }
  void Resume() { wire_.Resume(); }
  void Shut();  // closes the connection; no further call follows

  uint32_t pool_index() const { return pool_index_; }
  Instant idle_since() const { return idle_since_; }

 private:
  friend class UpstreamPool;
  enum class State : uint8_t {
    kResolving,
    kConnecting,
    kTunnelling,
    kHandshaking,
    kBusy,
    kIdle,
    kClosed
  };

  // State that is needed only until there is a connection.
  struct Dialling {
    std::string host;  // the host whose address is resolved: the provider's or the proxy's
    uint16_t port = 0;
    std::string server_name;
    bool public_only = false;
    bool by_client = false;  // a client has chosen `host`
    std::string proxy;       // to connect to once the addresses of `host` were judged; "" = connect to `host`
    std::string tunnel_request;  // CONNECT …, or ""
    std::shared_ptr<tls::ClientContext> tls;
    std::vector<sockaddr_storage> addresses;
    size_t next_address = 0;
    Instant give_up;
    std::string last_error;
  };
  // How requests are rewritten for an HTTP proxy without a tunnel.
  struct AbsoluteForm {
    std::string origin;  // "http://authority"
    std::string authorization_line;
    bool at_start = true;
  };

  void OnResolved(const std::vector<sockaddr_storage>& addresses, std::string_view reason) override;
  void OnWireOpen() override;
  void OnWireData(std::span<char> bytes) override;
  void OnWireEof() override;
  void OnWireFailed(exchange::UpstreamFailure failure, std::string_view detail) override;
  void OnWireDrained() override;
  void OnDeadline() override;

  DnsCache& Dns();
  void Resolve();
  bool MayUse(const sockaddr_storage& address) const;
  void TryNextAddress();
  void StartTls();
  void TunnelData(std::string_view in);
  void ResponseData(std::string_view in);
  void UpgradedData(std::string_view in);
  void Stand();
  // Fails the connection if the provider has stopped acknowledging what was written.
  void CheckSend();
  void Fail(exchange::UpstreamFailure failure, std::string_view detail);
  bool WriteAbsolute(const exchange::Pieces& pieces);

  loop::LoopState& loop_;
  UpstreamPool& pool_;
  const uint32_t pool_index_;  // index of the provider's pool
  uint32_t generation_ = 0;    // generation of the provider's address when dialled
  uint32_t owner_index_ = 0;   // position in the pool's list
  uint32_t server_ = 0;        // a hash of the address that was chosen from a pool
  State state_ = State::kResolving;
  bool expect_no_body_ = false;
  bool interim_ = false;  // a 1xx head is being read
  bool reusable_ = false;
  bool upgraded_ = false;
  bool to_peer_ = false;
  bool write_failed_ = false;
  bool awaits_ack_ = false;  // CheckSend has not seen the last write acknowledged
  bool stalled_ = false;
  Instant idle_since_;
  UpstreamUser* user_ = nullptr;
  std::unique_ptr<Dialling> dialling_;
  std::unique_ptr<AbsoluteForm> absolute_;
  loop::Wire wire_;
  http::Decoder decoder_;
};

}  // namespace aurora::upstream
