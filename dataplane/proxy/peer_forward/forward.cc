// Forward, the request's way: to the active node, into the hold and out of it.
#include "dataplane/proxy/peer_forward/forward.h"

#include <algorithm>
#include <span>
#include <utility>

#include "dataplane/base/memory/arena.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/admission/body_memory.h"
#include "shared/base/check.h"
#include "shared/http/encoder.h"

namespace aurora::forward {

using exchange::Outbox;
using exchange::UpstreamFailure;

namespace {
// Pause before a leader is asked again that does not answer or does not serve yet. A takeover may take a second, until
// the old promises have run out.
constexpr int64_t kPauseMs = 40;
constexpr int64_t kPauseSteps = 4;
// A response that still flows proves the probe of its node wrong.
constexpr Duration kFlowsWithin = Duration::Seconds(2);
}  // namespace

Forward::Forward(const Deps& deps, SavedHead head, const Caller& caller, std::string_view request_id)
    : deps_(deps),
      head_(std::move(head)),
      sha256_(caller.sha256),
      owner_(caller.owner),
      authenticated_(caller.authenticated),
      may_wait_(caller.authenticated || caller.key_may_be_new),
      repeatable_(caller.repeatable),
      dialect_(caller.dialect),
      page_lines_(caller.page_lines),
      began_(deps.context.now) {
  record_.request_id = request_id;
  record_.auth_key_id = caller.key_id.view();
  record_.endpoint = caller.endpoint;
  record_.started_unix_us = deps.context.UsageTimeUs();
  close_ = !head_.keep_alive() || head_.old_client() || head_.websocket();
}

Forward::~Forward() {
  LeaveHold(HoldEnd::kCancelled);
}

void Forward::TakeBody(std::string_view body, memory::BodyLease& lease) {
  kept_.Append(*deps_.context.buffers, body);
  lease_.MoveFrom(lease);
  (void)lease_.Resize(std::min<uint64_t>(lease_.bytes(), body.size()));
  record_.request_bytes = body.size();
  request_over_ = under_way_ = true;
}

void Forward::Begin(Arrival arrival, bool greeted, Outbox& out) {
  if (arrival == Arrival::kNotHere || arrival == Arrival::kReject) {
    close_ = close_ || (head_.expect_continue() && !greeted);  // the bytes that follow may or may not be a body
    Refuse("This node is not the active one.", HoldEnd::kRefused, out);
    return;
  }
  if (head_.expect_continue() && !head_.old_client() && !greeted) {
    out.client.pieces_.Add(http::kContinue);
  }
  if (!under_way_ && !AwaitMemory(out)) {
    return;
  }
  if (arrival == Arrival::kDetour) {
    record_.rescue = offloads() ? model::Rescue::kNone : model::Rescue::kNode;
    TryNow(out);
  } else if (arrival == Arrival::kForward) {
    Dial(*deps_.serving.peer, deps_.serving.peer_id, out);
  } else {
    hold_until_ = deps_.context.now + deps_.rules.hold;
    Hold(Instant::Never(), out);
  }
}

// False: the request waits for its part of the budget for bodies in flight, or has been rejected.
bool Forward::AwaitMemory(Outbox& out) {
  const bool chunked = head_.body() == http::Head::Body::kChunked;
  const uint64_t bytes = chunked ? kReplayMax : std::min<uint64_t>(head_.content_length(), kReplayMax);
  if (state_ != State::kAwaitMemory && !memory::NeedsLease(deps_.context.bodies, owner_, bytes)) {
    return true;
  }
  lease_.Open(deps_.context.bodies, owner_);
  const uint64_t copy = std::clamp<uint64_t>(bytes, memory::kUncountedBytes, kBufferMax);
  const memory::Grant grant = lease_.Request(bytes + copy, deps_.context.now);
  if (grant == memory::Grant::kWait) {
    state_ = State::kAwaitMemory;
    deadline_ = lease_.RetryAt(deps_.context.now);
    out.pause_client = true;
  } else if (grant != memory::Grant::kGranted) {
    const admission::Rejection rejection = admission::NoBodyMemory(grant);
    Fail(rejection.error, "Retry-After: 1\r\nx-aurora-not-executed: 1\r\n", Ending::kRefused, out);
  }
  return grant == memory::Grant::kGranted;
}

void Forward::Dial(const model::Provider& peer, uint64_t peer_id, Outbox& out) {
  state_ = State::kDialling;
  dialled_version_ = deps_.serving.version;
  dialled_peer_ = peer_id;
  upstream_ = true;
  deadline_ = Instant::Never();  // the upstream connection has a time limit of its own
  out.dial = &peer;
}

void Forward::Keep(std::string_view bytes, Outbox& out) {
  if (held_) {
    if (!deps_.budget.TakeBytes(bytes.size())) {
      Refuse("Too many requests are waiting for an active node.", HoldEnd::kOverLimit, out);
      return;
    }
    held_bytes_ += bytes.size();
  }
  kept_.Append(*deps_.context.buffers, bytes);
  if (kept_.size() > kBufferMax) {
    out.pause_client = true;
  }
}

// An active node that has lost its provider hands over its lease, and returns even the largest request unexecuted.
bool Forward::MayKeepForReplay(size_t bytes) {
  if (bytes <= kReplayMax) {
    return true;
  }
  const uint64_t expected = std::max<uint64_t>(bytes, head_.content_length());
  if (!authenticated_ || expected > deps_.context.options.body_bytes_max) {
    return false;
  }

  // The copy is rarely needed, so it must not take the room of other requests.
  const memory::BodyBudget* const budget = deps_.context.bodies;
  const int64_t more = static_cast<int64_t>(expected + kBufferMax) - static_cast<int64_t>(lease_.bytes());
  const bool is_scarce = budget != nullptr && more > 0 && budget->used() + more > budget->total() / 4;
  if (is_scarce || lease_.Resize(expected + kBufferMax) != memory::Grant::kGranted) {
    return false;
  }
  kept_.Reserve(*deps_.context.buffers, head_.content_length());
  return true;
}

void Forward::RequestBody(std::string_view bytes, Outbox& out) {
  record_.request_bytes += bytes.size();
  if (head_.websocket()) {
    client_frames_.Advance(bytes);
  }
  switch (state_) {
    case State::kAwaitMemory:
    case State::kDialling:
    case State::kDiscarding:
    case State::kHeld:
      Keep(bytes, out);
      return;
    case State::kSending:
    case State::kRelaying:
      first_write_ = false;
      if (replayable_ && state_ == State::kSending && MayKeepForReplay(kept_.size() + bytes.size())) {
        kept_.Append(*deps_.context.buffers, bytes);
      } else {
        replayable_ = false;
        kept_.Release();
      }
      Frame(bytes, out);
      deadline_ = deps_.context.now + deps_.rules.silence_max;
      return;
    case State::kSwallowing:
      if ((swallowed_ += bytes.size()) > kSwallowMax) {
        out.close_client = true;
        Finish(ending_, out);
      }
      return;
    case State::kNew:
    case State::kHandedOver:
    case State::kEnded:
      return;
  }
}

void Forward::RequestEnd(Outbox& out) {
  request_over_ = true;
  if (state_ == State::kSwallowing) {
    out.close_client = out.close_client || close_;
    Finish(ending_, out);
  } else if (state_ == State::kSending || state_ == State::kRelaying) {
    first_write_ = false;
    if (head_.body() == http::Head::Body::kChunked) {
      out.upstream.Add(http::kLastChunk);
    }
  }
}

void Forward::Frame(std::string_view bytes, Outbox& out) {
  if (head_.body() != http::Head::Body::kChunked) {
    out.upstream.Add(bytes);
  } else if (!bytes.empty()) {
    char* space = deps_.context.arena->Allocate(http::kChunkHeaderMax);
    out.upstream.Add(
        http::ChunkHeader(bytes.size(), std::span<char, http::kChunkHeaderMax>(space, http::kChunkHeaderMax)));
    out.upstream.Add(bytes);
    out.upstream.Add(http::kCrlf);
  }
}

void Forward::UpstreamReady(bool, Outbox& out) {
  if (state_ != State::kDialling) {
    return;
  }
  LeaveHold(HoldEnd::kForwarded);
  state_ = State::kSending;
  first_write_ = under_way_ = true;
  if (detour_ != nullptr) {
    detour_->sent_at = deps_.context.now;
    deps_.context.detours->observer().Forwarded();
  }
  if (head_text_.empty()) {
    const std::string_view rescue = record_.rescue == model::Rescue::kNode ? kDetourRescue : "";
    head_.AppendForPeer(head_text_, record_.request_id.view(), offloads() ? kDetourOffload : rescue);
  }
  out.expect_no_body = head_.method() == http::Method::kHead;
  out.upstream.Add(head_text_);
  Frame(kept_.view(), out);
  if (request_over_ && head_.body() == http::Head::Body::kChunked) {
    out.upstream.Add(http::kLastChunk);
  }
  out.resume_client = true;
  deadline_ = deps_.context.now + deps_.rules.silence_max;
}

void Forward::WriteFailed(Outbox& out) {
  if (state_ == State::kSending && first_write_) {
    upstream_ = false;
    deps_.observer.ConnectFailed(UpstreamFailure::kReset);
    Later(Duration::Micros(0), out);
    return;
  }
  UpstreamFailed(UpstreamFailure::kReset, "connection reset", out);
}

void Forward::UpstreamFailed(UpstreamFailure failure, std::string_view detail, Outbox& out) {
  if (out.dial != nullptr) {
    return;  // an event of a connection that this step has just given up
  }
  upstream_ = false;
  switch (state_) {
    case State::kDialling:
      deps_.observer.ConnectFailed(failure);
      if (detour_ != nullptr) {
        deps_.context.detours->Avoid(*detour_->peer, deps_.context.now);
      }
      Later(Duration::Millis(kPauseMs * std::min<int64_t>(++tries_, kPauseSteps)), out);
      return;
    case State::kSending: {
      const std::string message = "The connection to the active node failed before a response (" + std::string(detail) +
                                  "); the request may have been executed.";
      Fail({502, "active_node_lost", message, ""}, "", Ending::kLost, out);
      return;
    }
    case State::kDiscarding:
      Later(Duration::Millis(kPauseMs), out);
      return;
    case State::kRelaying:
      Break({502, "active_node_lost", "The active node aborted its response.", ""}, out);
      Finish(upgraded() ? Ending::kRelayed : Ending::kLost, out);
      return;
    default:
      return;
  }
}

bool Forward::MayTryAgain() const {
  return replayable_ && may_wait_ && deps_.context.now < hold_until_;
}

// Nothing of the request was executed. Tries again if there is reason to hope, otherwise answers with
// x-aurora-not-executed.
void Forward::Later(Duration pause, Outbox& out) {
  const Instant now = deps_.context.now;
  if (hold_until_ == Instant::Never()) {
    hold_until_ = now + deps_.rules.hold;
  }
  if (now >= hold_until_) {
    Refuse("No node became active in time.", HoldEnd::kRefused, out);
  } else if (deps_.serving.here || deps_.serving.version != dialled_version_ || pause == Duration::Micros(0)) {
    dialled_version_ = deps_.serving.version;
    TryNow(out);
  } else {
    Hold(now + pause + Duration::Micros(static_cast<int64_t>(deps_.context.rng.Below(10'000))), out);
  }
}

void Forward::Hold(Instant retry_at, Outbox& out) {
  state_ = State::kHeld;
  if (!may_wait_) {
    Refuse("No node is active, and this one has just started.", HoldEnd::kRefused, out);
    return;
  }
  if (!held_) {
    if (!deps_.budget.Enter()) {
      Refuse("Too many requests are waiting for an active node.", HoldEnd::kOverLimit, out);
      return;
    }
    held_ = true;
    held_since_ = deps_.context.now;
    held_bytes_ = 0;
    // The budget for bodies in flight has admitted these already, and a few of them would fill the one for holds.
    const size_t bytes = under_way_ ? 0 : kept_.size();
    if (!deps_.budget.TakeBytes(bytes)) {
      Refuse("Too many requests are waiting for an active node.", HoldEnd::kOverLimit, out);
      return;
    }
    held_bytes_ = bytes;
  }
  deadline_ = std::min(hold_until_, retry_at);
}

void Forward::LeaveHold(HoldEnd how) {
  if (!held_) {
    return;
  }
  held_ = false;
  deps_.budget.Leave(held_bytes_);
  deps_.observer.HoldEnded(how, deps_.context.now - held_since_);
}

// False: the request was refused. If this node could not check the key, the node that serves the request does.
bool Forward::KeyWorks(Outbox& out) {
  const admission::Rejected rejected =
      authenticated_ ? admission::CheckKey(deps_.context.snapshot.get(), sha256_, deps_.context.unix_us) : std::nullopt;
  if (!rejected) {
    return true;
  }
  LeaveHold(HoldEnd::kKeyRefused);
  DropUpstream(out);
  Fail(rejected->error, rejected->headers, Ending::kKeyRefused, out);
  return false;
}

void Forward::TryNow(Outbox& out) {
  if (!KeyWorks(out) || (detour_ != nullptr && FollowDetour(out))) {
    return;
  }
  if (deps_.serving.here) {
    LeaveHold(HoldEnd::kServed);
    lease_.Release();  // the exchange takes its own
    state_ = State::kHandedOver;
    deadline_ = Instant::Never();
    out.hand_over = true;
    out.resume_client = true;
  } else if (deps_.serving.peer != nullptr) {
    Dial(*deps_.serving.peer, deps_.serving.peer_id, out);
  } else {
    Hold(Instant::Never(), out);
  }
}

void Forward::RoleChanged(Outbox& out) {
  if (state_ == State::kHeld) {
    TryNow(out);
  } else if (state_ == State::kDialling && deps_.serving.version != dialled_version_) {
    DropUpstream(out);  // the address may belong to a machine that has gone
    TryNow(out);
    if (state_ == State::kHeld) {
      hold_until_ = std::min(hold_until_, deps_.context.now + deps_.rules.hold);
      deadline_ = hold_until_;
    }
  }
}

// It may continue later and execute the request, so as a rule only the client can decide to send it again.
void Forward::PeerFrozen(uint64_t peer_id, Outbox& out) {
  if (!Awaits(peer_id)) {
    return;
  }
  const llm::ApiError error{502, "active_node_lost",
                            "The active node stopped responding; the request may have been executed.", ""};
  if (state_ == State::kSending && MayLeaveFrozenPeer()) {
    DropUpstream(out);
    TryNow(out);
  } else if (state_ == State::kSending) {
    DropUpstream(out);
    Fail(error, "Retry-After: 1\r\n", Ending::kLost, out);
  } else if (!client_blocked_ && deps_.context.now - heard_at_ >= kFlowsWithin) {
    DropUpstream(out);
    Break(error, out);
    Finish(Ending::kLost, out);
  }
}

void Forward::PolicyChanged(Outbox& out) {
  if (state_ == State::kHeld || state_ == State::kDialling) {
    (void)KeyWorks(out);
  }
}

void Forward::Tick(Outbox& out) {
  if (deps_.context.now < deadline_) {
    return;
  }
  switch (state_) {
    case State::kAwaitMemory:
      if (AwaitMemory(out)) {
        hold_until_ = deps_.context.now + deps_.rules.hold;
        out.resume_client = true;
        TryNow(out);
      }
      return;
    case State::kHeld:
      if (deps_.context.now >= hold_until_) {
        Refuse("No node became active in time.", HoldEnd::kRefused, out);
      } else {
        TryNow(out);
      }
      return;
    case State::kSending:
      DropUpstream(out);
      Fail({504, "active_node_timeout", "The active node did not respond in time.", ""}, "", Ending::kLost, out);
      return;
    case State::kDiscarding:
      DropUpstream(out);
      Later(Duration::Millis(kPauseMs), out);
      return;
    case State::kRelaying:
      DropUpstream(out);
      if (!client_blocked_) {
        Break({504, "active_node_timeout", "The active node stopped sending data.", ""}, out);
      }
      out.close_client = true;
      Finish(client_blocked_ ? Ending::kCancelled : Ending::kLost, out);
      return;
    case State::kSwallowing:
      out.close_client = true;
      Finish(ending_, out);
      return;
    default:
      return;
  }
}

}  // namespace aurora::forward
