// ClientResponse: everything that one exchange writes to its client. It counts the bytes into the usage record, knows
// whether the connection can be kept, and keeps a waiting stream alive with comments.
// Thread: one loop. Pure. Lifetime: the output is valid until the arena is reset.
// Always: the client gets one set of headers, at most the body that they announce, and only bytes that are Approved.
#pragma once

#include <string_view>

#include "dataplane/base/types/usage_record.h"
#include "dataplane/http/response_writer/answer_writer.h"
#include "dataplane/proxy/exchange/approved.h"
#include "dataplane/proxy/exchange/context.h"
#include "dataplane/proxy/exchange/ending.h"
#include "dataplane/proxy/exchange/outbox.h"
#include "shared/http/message.h"

namespace aurora::exchange {

class ClientResponse {
 public:
  ClientResponse(const Context& context, model::UsageRecord& record) : context_(context), record_(record) {}

  void Open(const http::Head& request) {
    head_request_ = request.method == http::Method::kHead;
    old_client_ = request.minor_version == 0;
    close_ = !request.keep_alive || old_client_;
  }
  // The protocol in which errors are written.
  model::Dialect dialect() const { return dialect_; }
  void set_dialect(model::Dialect dialect) { dialect_ = dialect; }
  // The client has called Bedrock's InvokeModel or CountTokens, so what is written as Messages leaves in that form.
  // Write then needs complete events, and other responses must be sent whole.
  void UseBedrockForm() { bedrock_form_ = true; }
  bool bedrock_form() const { return bedrock_form_; }

  // Headers that any response of this exchange gets, each with CRLF. They must outlive this object.
  std::string_view common_headers() const { return writer_.lines(); }
  void set_common_headers(std::string_view headers) { writer_.AddLines(headers); }
  // Tells the client's SDK not to repeat the request.
  void ForbidRetry() { writer_.ForbidRetry(); }
  void set_upstream_id(std::string_view id) { record_.upstream_request_id = id; }

  // The connection is closed after this response.
  void CloseConnection() { close_ = true; }
  // The same, unless the headers have already promised to keep it.
  void Drain() { draining_ = true; }
  bool keeps_connection() const { return !close_ && !draining_; }
  bool closes() const { return close_; }

  static void Continue(Outbox& out) { out.client.pieces_.Add(http::kContinue); }
  // Requires Options::cors. False: the request is no CORS preflight. `keep`: the connection can be kept.
  bool AnswerPreflight(const http::Head& head, bool keep, Outbox& out);
  // A complete response.
  void Send(int status, std::string_view content_type, Approved body, std::string_view headers, Outbox& out);
  void SendError(const llm::ApiError& error, std::string_view headers, Outbox& out);
  // The provider's, whose headers were saved by RelayedHeaders.
  void SendRelayed(int status, std::string_view headers, Approved body, Outbox& out);
  std::string_view RelayedHeaders(const http::Head& head, answer::Passes passes, std::string_view upstream_id) const;

  // A response in parts. `headers`: lines that this node adds.
  void BeginRelayed(const http::Head& head, answer::Passes passes, std::string_view headers, bool length_may_change,
                    Outbox& out);
  void BeginStream(std::string_view content_type, std::string_view headers, Outbox& out);
  void Write(Approved bytes, Outbox& out) {
    if (bedrock_form_ && events()) [[unlikely]] {
      bytes = BedrockFrames(bytes);
    }
    record_.response_bytes += writer_.Body(bytes.bytes(), *context_.arena, out.client.pieces_);
    EnableKeepAlive(keepalive_at_ != Instant::Never());
  }
  // Continues a provisional stream with a response that is none. False: the client's SDK would not understand it.
  bool WriteAsEvent(bool error, bool generates, Approved body, Outbox& out);
  // The response to an upgrade, and the frames that follow it.
  void WriteUnframed(Approved bytes, Outbox& out) const {
    memory::AddJoining(out.client.pieces_, *context_.arena, bytes.bytes());
  }
  void End(Outbox& out);
  // Call this when the record is final. The cost is omitted if the headers have left already.
  void TellCost(Outbox& out) const {
    const bool priced = record_.cost_source != model::CostSource::kNone && !record_.partly_priced && !record_.unread;
    if (priced && out.has_headers && context_.options.route_headers && !events()) {
      answer::InsertCost(record_.cost_nano_usd, *context_.arena, out.client.pieces_);
    }
  }
  // Ends a response that cannot be completed. `inside_event`: the bytes so far end within an event.
  void Break(const llm::ApiError& error, bool inside_event, Outbox& out);
  // The same without an error, by closing the connection.
  void Cut(Outbox& out);

  // Comments are due whenever nothing else was written for Options::keepalive_comment.
  void EnableKeepAlive(bool on) {
    keepalive_at_ = on ? context_.now + context_.options.keepalive_comment : Instant::Never();
  }
  Instant keepalive_at() const { return keepalive_at_; }
  // Sends a comment if `may_write`. A client that has no headers yet first gets those of a stream.
  void KeepAlive(bool may_write, Outbox& out);
  // The client has received headers and comments of this node only, so any provider can still respond.
  bool provisional() const { return provisional_; }
  // A provider's events continue the provisional stream.
  void Confirm() { provisional_ = false; }

  // The driver holds more of the response than its high watermark.
  bool blocked() const { return blocked_; }
  void set_blocked(bool blocked) { blocked_ = blocked; }
  Progress progress() const {
    return !begun()       ? Progress::kNothing
           : provisional_ ? Progress::kKeepAlives
           : whole_       ? Progress::kResponse
           : events()     ? Progress::kEvents
                          : Progress::kBodyPart;
  }
  bool begun() const { return writer_.begun(); }
  bool committed() const { return begun() && !provisional_; }
  bool events() const { return writer_.events(); }
  bool old_client() const { return old_client_; }
  answer::Framing framing() const { return writer_.framing(); }

 private:
  Approved BedrockFrames(Approved events) const;
  Approved BedrockBody(int status, Approved body) const;
  answer::RequestIds ids() const {
    // The headers of a provisional stream leave before its target is known.
    const bool names_target = context_.options.route_headers && !provisional_;
    return {.own = record_.request_id.view(),
            .upstream = record_.upstream_request_id.view(),
            .anthropic = dialect_ == model::Dialect::kAnthropic,
            .attempts = names_target ? record_.attempts : uint16_t{0},
            .provider = record_.provider.view(),
            .model = record_.model.view()};
  }
  answer::Asker asker() const {
    return {head_request_, old_client_, keeps_connection(), context_.options.announced_idle_s};
  }
  void HeadersSent(bool whole, Outbox& out) {
    out.has_headers = true;
    close_ = close_ || !writer_.keeps_connection();
    EnableKeepAlive(events() && keepalive_at_ != Instant::Never());
    whole_ = whole;
  }

  const Context& context_;
  model::UsageRecord& record_;
  answer::AnswerWriter writer_;
  Instant keepalive_at_ = Instant::Never();
  model::Dialect dialect_ = model::Dialect::kOpenAi;
  bool head_request_ = false;
  bool old_client_ = false;  // HTTP/1.0, which has no chunked framing
  bool close_ = false;
  bool draining_ : 1 = false;
  bool bedrock_form_ : 1 = false;
  bool provisional_ = false;
  bool whole_ = false;
  bool blocked_ = false;
};

}  // namespace aurora::exchange
