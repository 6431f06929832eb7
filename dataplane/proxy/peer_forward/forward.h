// Forward: one request that this node may not serve. It waits until some node may serve it, is then sent to the active
// node, and the answer is relayed. It has the same methods as an Exchange.
// Source: docs/internals/failover.md#traffic. Thread: pure; the loop's. Time: Context::now. Borrowing: like an
// Exchange.
// Bounds: a request waits at most Rules::hold in total. Before there is a connection, at most kBufferMax of the body is
// read. Up to kReplayMax is kept to send the request again, and more while the budget for bodies in flight has room.
// A detour also uses it, for a request that only other nodes can serve (forward_detour.cc).
// Errors, in the caller's dialect: 503 no_active_node with x-aurora-not-executed if the request was certainly not
// executed; 502 active_node_lost if nobody can know.
// Always: the request is sent again only if no byte reached the active node or that node answered
// x-aurora-not-executed: 1, or if it was offloaded to a peer that was frozen already (MayLeaveFrozenPeer).
// The key is checked again before every attempt; a request does not wait on a node that
// has just started and knows no keys. The node that serves the request meters it, this one does not.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "dataplane/base/memory/buffer_pool.h"
#include "dataplane/http/response_writer/answer_writer.h"
#include "dataplane/proxy/exchange/context.h"
#include "dataplane/proxy/exchange/exchange.h"
#include "dataplane/proxy/exchange/outbox.h"
#include "dataplane/proxy/peer_forward/decide.h"
#include "dataplane/proxy/peer_forward/frame_position.h"
#include "dataplane/proxy/peer_forward/hold_budget.h"
#include "dataplane/proxy/peer_forward/judge.h"
#include "dataplane/proxy/peer_forward/saved_head.h"
#include "dataplane/proxy/peer_forward/stream_position.h"
#include "dataplane/routing/detours/detours.h"
#include "dataplane/http/payload/errors.h"
#include "dataplane/base/types/usage_record.h"

namespace aurora::forward {

inline constexpr size_t kBufferMax = size_t{256} << 10;
inline constexpr size_t kReplayMax = size_t{1} << 20;
// the part of an unwanted body that is read and dropped to keep the connection usable
inline constexpr size_t kSwallowMax = size_t{1} << 20;
inline constexpr std::string_view kNotExecutedHeader = "x-aurora-not-executed";

// Which node serves, as far as the loop knows. The driver updates it and then calls RoleChanged.
struct Serving {
  const model::Provider* peer = nullptr;  // the leader's address for forwarded requests; null: no other node leads
  std::string leader_id;                  // "" = none
  uint64_t peer_id = 0;                   // the same number whenever `peer` has the same address
  uint64_t version = 0;                   // changes whenever the leader changes
  bool here = false;                      // our own gate is open
};

struct Rules {
  bool forwards = true;
  Duration hold = Duration::Seconds(3);
  Duration silence_max = Duration::Seconds(1200);  // longer than any provider's total timeout
};

enum class HoldEnd : uint8_t { kServed, kForwarded, kRefused, kKeyRefused, kCancelled, kOverLimit };
enum class Ending : uint8_t { kRelayed, kNotExecuted, kLost, kRefused, kKeyRefused, kCancelled };

class ForwardObserver {
 public:
  virtual ~ForwardObserver() = default;
  virtual void HoldEnded(HoldEnd how, Duration held) = 0;
  virtual void ConnectFailed(exchange::UpstreamFailure failure) = 0;
  virtual void Ended(Ending how) = 0;
};

class Forward {
 public:
  struct Deps {
    exchange::Context& context;
    const Serving& serving;
    const Rules& rules;
    HoldBudget& budget;
    ForwardObserver& observer;
  };
  Forward(const Deps& deps, SavedHead head, const Caller& caller, std::string_view request_id);
  ~Forward();
  Forward(const Forward&) = delete;
  Forward& operator=(const Forward&) = delete;

  // Before Begin with Arrival::kDetour. A request `from_peer` is returned unexecuted, and never forwarded again.
  void SetDetour(detours::Ticket ticket, bool from_peer);
  // After SetDetour, for a request that has reserved a part of its limits on this node.
  void AwaitRefund();
  // Before Begin, for a request that has begun as an exchange: takes its whole body, and the memory that it holds.
  void TakeBody(std::string_view body, memory::BodyLease& lease);
  // `greeted`: the client has already been told to send its body (100 Continue).
  void Begin(Arrival arrival, bool greeted, exchange::Outbox& out);
  void RequestBody(std::string_view bytes, exchange::Outbox& out);
  void RequestEnd(exchange::Outbox& out);
  void RequestError(int status, std::string_view code, std::string_view message, exchange::Outbox& out);
  void ClientClosed(exchange::Outbox& out);
  void UpstreamReady(bool reused, exchange::Outbox& out);
  void UpstreamFailed(exchange::UpstreamFailure failure, std::string_view detail, exchange::Outbox& out);
  // Writing the last call's output failed. If this follows UpstreamReady directly, no byte was sent.
  void WriteFailed(exchange::Outbox& out);
  void ResponseHead(const http::Head& head, exchange::Outbox& out);
  void ResponseBody(std::string_view bytes, exchange::Outbox& out);
  void ResponseEnd(bool reusable, exchange::Outbox& out);
  void ClientBlocked(exchange::Outbox& out);
  void ClientDrained(exchange::Outbox& out);
  void UpstreamBlocked(exchange::Outbox& out) { out.pause_client = true; }
  void UpstreamDrained(exchange::Outbox& out) { out.resume_client = true; }
  void Tick(exchange::Outbox& out);
  Instant NextDeadline() const { return deadline_; }
  void CloseAfterResponse() { close_ = close_ || !writer_.begun(); }  // a head that is out keeps its promise
  void PolicyChanged(exchange::Outbox& out);
  void RoleChanged(exchange::Outbox& out);
  // The request was sent to this node (Serving::peer_id), and its response or session has not ended.
  bool Awaits(uint64_t peer_id) const {
    return (state_ == State::kSending || state_ == State::kRelaying) && dialled_peer_ == peer_id;
  }
  // That node leads no more and does not react.
  void PeerFrozen(uint64_t peer_id, exchange::Outbox& out);
  void ShutDown(exchange::Outbox& out);
  // Ends a WebSocket session after its turn, and an MCP stream of notifications. Other requests continue. It has no
  // effect in the middle of a frame or an event, so the driver repeats it.
  void EndSession(exchange::Outbox& out);

  const model::UsageRecord& record() const { return record_; }
  // After Outbox::hand_over: our own gate is open, and the request starts again here as an Exchange.
  SavedHead& head() { return head_; }
  std::string_view body() const { return kept_.view(); }
  // Instead of that, if the headers exceed a limit together with those that this node adds.
  void RejectHandOver(const llm::ApiError& error, exchange::Outbox& out) { Fail(error, "", Ending::kRefused, out); }
  memory::Owner owner() const { return owner_; }

 private:
  enum class State : uint8_t {
    kNew, kAwaitMemory, kDialling, kSending, kDiscarding, kHeld, kRelaying, kSwallowing, kHandedOver, kEnded,
  };

  struct Detour {
    detours::Ticket ticket;
    std::shared_ptr<const detours::Peer> peer;  // the one that was dialled last
    bool from_peer = false;
    Instant leaves_at = {};  // at the earliest
    Instant sent_at = {};    // to `peer`
  };

  bool AwaitMemory(exchange::Outbox& out);
  bool FollowDetour(exchange::Outbox& out);
  bool offloads() const { return detour_ != nullptr && detour_->ticket.offloads(); }
  bool MayLeaveFrozenPeer() const;
  void Dial(const model::Provider& peer, uint64_t peer_id, exchange::Outbox& out);
  bool MayKeepForReplay(size_t bytes);
  void Later(Duration pause, exchange::Outbox& out);
  void Hold(Instant retry_at, exchange::Outbox& out);
  void TryNow(exchange::Outbox& out);
  bool KeyWorks(exchange::Outbox& out);
  void LeaveHold(HoldEnd how);
  void Keep(std::string_view bytes, exchange::Outbox& out);
  void Frame(std::string_view bytes, exchange::Outbox& out);
  bool MayTryAgain() const;
  void Commit(const http::Head& head, exchange::Outbox& out);
  void Upgrade(const http::Head& head, exchange::Outbox& out);
  // The bytes of a WebSocket session pass in both directions as they are.
  bool upgraded() const { return record_.status == 101; }
  void Refuse(std::string_view message, HoldEnd how, exchange::Outbox& out);
  void Fail(const llm::ApiError& error, std::string_view extra_lines, Ending how, exchange::Outbox& out);
  void Break(const llm::ApiError& error, exchange::Outbox& out);
  void DropUpstream(exchange::Outbox& out);
  void Finish(Ending how, exchange::Outbox& out);
  answer::Asker AskerNow() const {
    return {head_.method() == http::Method::kHead, head_.old_client(), !close_, deps_.context.options.announced_idle_s};
  }

  const Deps deps_;
  SavedHead head_;
  std::unique_ptr<Detour> detour_;  // null: the request goes where Deps::serving says
  const model::SecretHash sha256_;
  const memory::Owner owner_;
  const bool authenticated_;
  const bool may_wait_;
  const bool repeatable_;
  model::Dialect dialect_;  // of errors
  const std::string_view page_lines_;
  model::UsageRecord record_;
  std::string head_text_;
  memory::BodyBuffer kept_;  // body bytes, as long as they may have to be sent (again)
  memory::BodyLease lease_;  // for kept_ and the socket's write queue
  answer::AnswerWriter writer_;
  StreamPosition position_;
  FramePosition client_frames_;
  bool sent_drain_notice_ = false;
  Instant began_;
  Instant deadline_ = Instant::Never();
  Instant hold_until_ = Instant::Never();
  Instant held_since_;
  Instant heard_at_;  // the last bytes of the response, or the end of a pause for the client
  size_t held_bytes_ = 0;
  size_t swallowed_ = 0;
  uint64_t dialled_version_ = 0;
  uint64_t dialled_peer_ = 0;
  State state_ = State::kNew;
  Ending ending_ = Ending::kRefused;  // set while the rest of the body is dropped
  uint8_t tries_ = 0;
  bool held_ = false;          // the hold budget counts this request
  bool upstream_ = false;      // a connection is being dialled or was taken for this request
  bool first_write_ = false;   // only UpstreamReady has written so far
  bool replayable_ = true;     // kept_ contains the whole body received so far
  bool request_over_ = false;
  bool under_way_ = false;     // an exchange or another node has had the request
  bool close_ = false;
  bool client_blocked_ = false;
};

}  // namespace aurora::forward
