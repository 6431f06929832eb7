// Forward, the answer's way: relayed from the active node, or made here.
#include <algorithm>
#include <cstring>
#include <span>

#include "dataplane/base/memory/arena.h"
#include "dataplane/http/headers/endpoints.h"
#include "dataplane/http/headers/forwarded.h"
#include "dataplane/proxy/peer_forward/forward.h"
#include "dataplane/translate/protocols/errors.h"
#include "shared/http/encoder.h"
#include "shared/http/url.h"

namespace aurora::forward {

using exchange::Outbox;

namespace {

constexpr uint64_t kDiscardMax = 16 * 1024;

// Returns the value of kNotExecutedHeader, or "".
std::string_view WhyNotExecuted(const http::Head& head) {
  const http::Header* header = head.status == 503 ? head.Find(kNotExecutedHeader) : nullptr;
  return header == nullptr ? std::string_view() : header->value;
}

bool NotExecuted(const http::Head& head) {
  return WhyNotExecuted(head) == "1";
}

// A peer has chosen already what a client may see.
bool Passes(const http::Header& header) {
  return !heads::IsForReverseProxy(header);
}

// The protocol in which the active node would end this stream.
model::Dialect DialectOfPassthrough(const SavedHead& request, const http::Head& response, memory::Arena& arena) {
  if (answer::HasFrames(response)) {
    return model::Dialect::kConverse;
  }
  const std::string_view path = heads::ProviderPath(http::PathOf(request.target()));
  return heads::DialectOfEvents(heads::FindProviderEndpoint(path, arena).endpoint, path, request.names_version());
}

}  // namespace

void Forward::ResponseHead(const http::Head& head, Outbox& out) {
  first_write_ = false;
  if (state_ != State::kSending) {
    return;
  }
  heard_at_ = deps_.context.now;
  if (head.status == 101 && head_.websocket()) {
    Upgrade(head, out);
    return;
  }
  if (head.status < 200) {
    DropUpstream(out);
    Fail({502, "active_node_lost", "The active node switched protocols unexpectedly.", ""}, "", Ending::kLost, out);
    return;
  }

  // A node that cannot serve the request itself would only add to the load of a busy peer by trying again.
  const bool is_returned = NotExecuted(head) || (offloads() && WhyNotExecuted(head) == "busy");
  if (is_returned && offloads()) {
    deps_.context.detours->PauseOffload(*detour_->peer, deps_.context.now);
  }
  if (!is_returned || !MayTryAgain()) {
    Commit(head, out);
    return;
  }
  if (request_over_ && head.body != http::Head::Body::kUntilClose && head.content_length <= kDiscardMax) {
    state_ = State::kDiscarding;  // reading the few remaining bytes keeps the connection usable
    deadline_ = deps_.context.now + Duration::Millis(500);
    return;
  }
  DropUpstream(out);
  Later(Duration::Millis(40), out);
}

void Forward::Commit(const http::Head& head, Outbox& out) {
  kept_.Release();
  lease_.Release();
  replayable_ = false;
  state_ = State::kRelaying;
  deadline_ = deps_.context.now + deps_.rules.silence_max;
  record_.status = static_cast<uint16_t>(head.status);
  ending_ = NotExecuted(head) ? Ending::kNotExecuted : Ending::kRelayed;
  close_ = close_ || !request_over_;
  writer_.Relay(head, AskerNow(), Passes, {}, false, *deps_.context.arena, out.client.pieces_);
  close_ = close_ || !writer_.keeps_connection();
  record_.stream = writer_.events() && writer_.framing() != answer::Framing::kLength;
  if (record_.stream && (record_.endpoint == model::Endpoint::kPassthrough || answer::HasFrames(head))) {
    dialect_ = DialectOfPassthrough(head_, head, *deps_.context.arena);
  }
}

void Forward::Upgrade(const http::Head& head, Outbox& out) {
  kept_.Release();
  replayable_ = false;
  state_ = State::kRelaying;
  record_.status = 101;
  head_text_ = "HTTP/1.1 101 Switching Protocols\r\n";
  for (const http::Header& header : head.all()) {
    http::AppendHeader(head_text_, header.name, header.value);
  }
  out.client.pieces_.Add(head_text_ += "\r\n");
}

void Forward::ResponseBody(std::string_view bytes, Outbox& out) {
  if (state_ != State::kRelaying || bytes.empty()) {
    return;
  }
  heard_at_ = deps_.context.now;
  if (record_.time_to_first_token_us == 0) {
    record_.time_to_first_token_us = std::max<int64_t>((deps_.context.now - began_).micros(), 1);
  }
  if (!client_blocked_) {
    deadline_ = deps_.context.now + deps_.rules.silence_max;
  }
  if (upgraded()) {
    out.client.pieces_.Add(bytes);
    record_.response_bytes += bytes.size();
    return;
  }
  if (record_.stream) {
    position_.Advance(bytes, *deps_.context.arena);
  }
  record_.response_bytes += writer_.Body(bytes, *deps_.context.arena, out.client.pieces_);
}

void Forward::ResponseEnd(bool reusable, Outbox& out) {
  if (state_ != State::kDiscarding && state_ != State::kRelaying) {
    return;
  }
  upstream_ = false;
  (reusable && request_over_ ? out.release_upstream : out.close_upstream) = true;
  if (state_ == State::kDiscarding) {
    Later(Duration::Millis(40), out);
    return;
  }
  writer_.End(*deps_.context.arena, out.client.pieces_);
  if (client_blocked_) {
    out.resume_upstream = true;  // the connection returns to the pool unpaused
  }
  out.close_client = out.close_client || close_;
  Finish(ending_, out);
}

void Forward::ClientBlocked(Outbox& out) {
  if (state_ == State::kRelaying && !client_blocked_) {
    client_blocked_ = true;
    out.pause_upstream = true;
    deadline_ = deps_.context.now + deps_.context.options.body_timeout;  // from now on the client must make progress
  }
}

void Forward::ClientDrained(Outbox& out) {
  if (state_ == State::kRelaying && client_blocked_) {
    client_blocked_ = false;
    heard_at_ = deps_.context.now;
    out.resume_upstream = true;
    deadline_ = deps_.context.now + deps_.rules.silence_max;
  }
}

void Forward::RequestError(int status, std::string_view code, std::string_view message, Outbox& out) {
  if (state_ == State::kEnded) {
    return;
  }
  close_ = request_over_ = true;  // the following bytes cannot be trusted to be a request
  DropUpstream(out);
  if (state_ == State::kRelaying || state_ == State::kSwallowing) {
    out.close_client = true;
    Finish(state_ == State::kSwallowing ? ending_ : Ending::kCancelled, out);
    return;
  }
  Fail({status, code, message, ""}, "", Ending::kCancelled, out);
}

void Forward::ClientClosed(Outbox& out) {
  if (state_ == State::kEnded) {
    return;
  }
  DropUpstream(out);
  out.close_client = true;
  Finish(state_ == State::kSwallowing ? ending_ : Ending::kCancelled, out);
}

void Forward::ShutDown(Outbox& out) {
  const llm::ApiError error{503, "shutting_down", "This node is shutting down.", ""};
  const bool unsent = state_ == State::kAwaitMemory || state_ == State::kHeld || state_ == State::kDialling;
  request_over_ = close_ = true;
  switch (state_) {
    case State::kEnded:
    case State::kHandedOver:
      return;
    case State::kSwallowing:
      out.close_client = true;
      Finish(ending_, out);
      return;
    case State::kRelaying:
      DropUpstream(out);
      Break(error, out);
      Finish(Ending::kCancelled, out);
      return;
    default:
      DropUpstream(out);
      Fail(error, unsent ? "Retry-After: 1\r\nx-aurora-not-executed: 1\r\n" : "Retry-After: 1\r\n", Ending::kCancelled,
           out);
      return;
  }
}

// The request was not executed. The answer says so, and the caller may try again later or elsewhere.
void Forward::Refuse(std::string_view message, HoldEnd how, Outbox& out) {
  LeaveHold(how);
  std::string lines = "Retry-After: 1\r\nx-aurora-not-executed: 1\r\n";
  if (!deps_.serving.leader_id.empty()) {
    http::AppendHeader(lines, "x-aurora-leader", deps_.serving.leader_id);
  }
  Fail({503, "no_active_node", message, ""}, lines, Ending::kRefused, out);
}

void Forward::Fail(const llm::ApiError& error, std::string_view extra_lines, Ending how, Outbox& out) {
  LeaveHold(HoldEnd::kRefused);
  const size_t bound = llm::ErrorBytesMax(error);
  char* space = deps_.context.arena->Allocate(bound);
  http::Buffer body(std::span<char>(space, bound));
  dialect::RenderError(dialect_, error, body);
  deps_.context.arena->ShrinkTo(space + body.size());
  const bool endless = head_.body() == http::Head::Body::kLength && head_.content_length() > kSwallowMax;
  close_ = close_ || (!request_over_ && endless);
  writer_.AddLines(page_lines_);
  record_.response_bytes +=
      writer_.Own(error.status, "application/json", body.view(), {.own = record_.request_id.view()}, extra_lines,
                  AskerNow(), *deps_.context.arena, out.client.pieces_);
  record_.status = static_cast<uint16_t>(error.status);
  kept_.Release();
  lease_.Release();
  if (request_over_ || close_ || head_.body() == http::Head::Body::kNone) {
    out.close_client = out.close_client || close_;
    Finish(how, out);
    return;
  }
  // The rest of the request is read and dropped, so that the connection can be kept.
  ending_ = how;
  state_ = State::kSwallowing;
  deadline_ = deps_.context.now + Duration::Seconds(2);
  out.resume_client = true;
}

// An incomplete stream ends with an error event. Any other answer is cut off, so that nobody takes it for complete.
void Forward::Break(const llm::ApiError& error, Outbox& out) {
  out.close_client = true;
  size_t written = 0;
  if (!upgraded() && record_.endpoint != model::Endpoint::kMcp) {  // an error of JSON-RPC would need the call's id
    if (position_.at_end()) {
      writer_.End(*deps_.context.arena, out.client.pieces_);
      return;
    }
    written = writer_.Break(dialect::ErrorEventOf(dialect_, record_.endpoint), error, position_.inside_event(),
                            *deps_.context.arena, out.client.pieces_);
  }
  record_.response_bytes += written;
  out.reset_client = written == 0 && writer_.framing() == answer::Framing::kUntilClose;
}

void Forward::DropUpstream(Outbox& out) {
  if (!upstream_) {
    return;
  }
  upstream_ = false;
  if (out.dial != nullptr) {
    out.dial = nullptr;  // the driver has not acted on it yet
  } else {
    out.close_upstream = true;
  }
}

void Forward::Finish(Ending how, Outbox& out) {
  LeaveHold(HoldEnd::kCancelled);
  state_ = State::kEnded;
  deadline_ = Instant::Never();
  record_.latency_us = (deps_.context.now - began_).micros();
  record_.outcome = how == Ending::kRelayed      ? model::Outcome::kSuccess
                    : how == Ending::kCancelled  ? model::Outcome::kCancelled
                    : how == Ending::kKeyRefused ? model::Outcome::kRejected
                                                 : model::Outcome::kServerError;
  kept_.Release();
  deps_.observer.Ended(how);
  out.finished = true;
}

}  // namespace aurora::forward
