#include "tests/sim/connection/client.h"

#include <algorithm>
#include <array>

#include "shared/http/inflate.h"
#include "tests/sim/connection/client_formats.h"

namespace aurora::connsim {
namespace {

// As much as can be decompressed.
std::string Decompressed(std::string_view bytes) {
  http::Inflater inflater;
  std::string text;
  std::array<char, 8192> room;
  for (size_t size = room.size(); size == room.size();) {
    size = inflater.Next(bytes, room).value_or(0);
    text.append(room.data(), size);
  }
  return text;
}

}  // namespace

Client::Client(History& history, const ClientPlan& plan, bool repeat)
    : history_(history), number_(history.connections.size()), connection_(history.connections.emplace_back()) {
  connection_.plan = plan;
  for (const size_t prompt : plan.prompts) {
    connection_.requests.push_back(history.requests.size());
    Request& request = history.requests.emplace_back();
    request.number = connection_.requests.back();
    request.prompt = prompt;
    request.client = number_;
    request.repeat = repeat;
  }
  socket_->ReportTo(&observer_);
  socket_->Connect(plan.passive ? kPassivePort : kActivePort);
}

void Client::OnConnected(int error) {
  if (error != 0) {
    Close("cannot connect");
    return;
  }
  history_.Trace("client ", number_, " connects to the ", plan().passive ? "passive" : "active", " node");
  connection_.gateway_end = socket_->peer();
  socket_->SetReading(true);
  ScheduleMisbehavior();
  if (plan().transport == Transport::kHttp) {
    ScheduleRequest();
  } else {
    socket_->Write(SocketHandshake(history_.requests[connection_.requests.front()], plan().transport));
  }
}

void Client::ScheduleMisbehavior() {
  Kernel& kernel = Kernel::Get();
  if (plan().abort_after != Duration::Max()) {
    kernel.After(plan().abort_after, [this] { Abort(); });
  }
  if (plan().stall > Duration()) {
    kernel.After(plan().stall_after, [this] {
      history_.Trace("client ", number_, " stops reading");
      connection_.gave_up |= !connection_.closed && plan().stall > kClientTimeout;
      socket_->SetReading(false);
    });
    kernel.After(plan().stall_after + plan().stall, [this] {
      history_.Trace("client ", number_, " reads again");
      socket_->SetReading(true);
    });
  }
}

void Client::ScheduleRequest() {
  if (sent_ < connection_.requests.size()) {
    Kernel::Get().After(plan().pauses[sent_], [this] { SendRequest(); });
  }
}

void Client::SendRequest() {
  if (connection_.closed) {
    return;
  }
  Request& request = history_.requests[connection_.requests[sent_++]];
  request.sent = Kernel::Get().now();
  const Prompt& prompt = history_.PromptOf(request);
  request.state = prompt.in_session == InSession::kContinuation ? history_.StateOfGuardedTool() : "";
  const std::string text = upgraded_ ? SocketMessage(request, prompt) : HttpRequest(request, prompt, plan().http_1_0);
  history_.Trace("client ", number_, " sends ", request.id(), " with prompt ", request.prompt);
  socket_->Write(upgraded_ ? std::string(websocket::Frame(websocket::Opcode::kText, text, 0x5a17c3e9, arena_)) : text);
  if (plan().pipelines) {
    ScheduleRequest();
  }
}

void Client::NoteSilence() {
  const Instant now = Kernel::Get().now();
  Request* const request = awaited();
  // An MCP call becomes a stream only when its server begins one.
  if (request != nullptr && !request->attempts.empty() &&
      (request->reply.status != 0 || history_.PromptOf(*request).api != Api::kMcp)) {
    const Duration silence = now - std::max(heard_, history_.attempts[request->attempts.front()].began);
    request->reply.longest_silence = std::max(request->reply.longest_silence, silence);
  }
  heard_ = now;
}

void Client::OnData(std::span<char> bytes) {
  std::string_view in(bytes.data(), bytes.size());
  if (history_.tracing) {
    history_.Trace("client ", number_, " reads ", Printable(in, 600));
  }
  NoteSilence();
  ReadHttp(in);
  if (upgraded_) {
    ReadFrames(in);
  }
  if ((received_bytes_ += bytes.size()) > plan().abort_after_bytes) {
    Abort();
  }
}

void Client::ReadHttp(std::string_view& in) {
  while (!upgraded_ && !connection_.closed) {
    switch (decoder_.Next(in)) {
      case http::Decoder::Event::kNeedMore:
        return;
      case http::Decoder::Event::kHead:
        OnHead(decoder_.head());
        break;
      case http::Decoder::Event::kBody:
        awaited()->reply.body += decoder_.body();
        break;
      case http::Decoder::Event::kEnd:
        decoder_.Reset();
        EndReply(true);
        break;
      case http::Decoder::Event::kError:
        connection_.protocol_error = decoder_.error().text;
        Close("got no HTTP");
        return;
    }
  }
}

void Client::OnHead(const http::Head& head) {
  if (plan().transport != Transport::kHttp) {
    upgraded_ = head.status == 101;
    upgraded_ ? ScheduleRequest() : Close("is rejected");
    return;
  }
  if (awaited() == nullptr) {
    connection_.protocol_error = "a response without a request";
    Close("got too much");
    return;
  }
  Reply& reply = awaited()->reply;
  reply.status = head.status;
  reply.request_id = head.Value(http::HeaderId::kXRequestId);
  reply.cache_hit = head.Value("x-aurora-cache") == "hit";
  reply.compressed = head.Value(http::HeaderId::kContentEncoding) == "gzip";
  reply.fixed_length = head.body == http::Head::Body::kLength;
  reply.until_close = head.body == http::Head::Body::kUntilClose;
}

void Client::ReadFrames(std::string_view in) {
  using FrameEvent = websocket::Decoder::Event;
  while (!connection_.closed) {
    const FrameEvent event = frames_.Next(in, arena_);
    if (event == FrameEvent::kNeedMore) {
      return;
    }
    if (event == FrameEvent::kClose) {
      Close("got a close frame");
    } else if (event == FrameEvent::kError || event == FrameEvent::kBinary) {
      connection_.protocol_error = "a malformed frame";
      Close("got no WebSocket");
    } else if (event == FrameEvent::kText && awaited() != nullptr) {
      awaited()->reply.status = 200;
      awaited()->reply.body += Cat("data: ", frames_.payload(), "\n\n");
      if (EndsTurn(frames_.payload())) {
        EndReply(true);
      }
    } else if (event == FrameEvent::kText && !FindTags(kTextTag, frames_.payload()).empty()) {
      connection_.protocol_error = "text outside a turn";
    }
  }
}

void Client::EndReply(bool ended) {
  Request& request = *awaited();
  ++answered_;
  request.over = Kernel::Get().now();
  Reply& reply = request.reply;
  reply.ended = ended;
  if (reply.compressed) {
    reply.body = Decompressed(reply.body);
  }
  reply.reading = ReadBody(history_.PromptOf(request).api, reply.body);
  history_.Trace("client ", number_, ": ", request.id(),
                 reply.successful() ? " has succeeded"
                 : ended            ? " has ended without success"
                                    : " is cut off");
  if (connection_.closed) {
    return;
  }
  if (answered_ == connection_.requests.size()) {
    // A turn's last event precedes the end of its provider's response. Leaving in between would cancel it.
    Kernel::Get().After(Duration::Millis(upgraded_ ? 200 : 0), [this] { Close("is done"); });
  } else if (!plan().pipelines) {
    ScheduleRequest();
  }
}

void Client::OnEof() {
  if (!upgraded_ && awaited() != nullptr && decoder_.Eof() == http::Decoder::Event::kEnd) {
    EndReply(true);
  }
  OnStreamError(0);
}

void Client::OnStreamError(int error) {
  if (const Request* const request = awaited(); request != nullptr && request->reply.status == 0) {
    connection_.ignored_for = Kernel::Get().now() - std::max(heard_, request->sent);
  }
  Close(error == 0 ? "sees the end" : "sees a reset");
}

void Client::Abort() {
  if (!connection_.closed) {
    connection_.gave_up = true;
    plan().resets ? socket_->Reset() : socket_->Close();
    Close("aborts");
  }
}

void Client::Close(std::string_view why) {
  if (std::exchange(connection_.closed, true)) {
    return;
  }
  history_.Trace("client ", number_, " ", why);
  socket_->Close();
  while (awaited() != nullptr) {
    EndReply(false);
  }
}

}  // namespace aurora::connsim
