#include "dataplane/proxy/exchange/response/client_response.h"

#include <algorithm>
#include <span>
#include <string>

#include "dataplane/http/headers/cors.h"
#include "dataplane/http/payload/failure_class.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/translate/clouds/client_mode.h"
#include "dataplane/translate/clouds/event_stream.h"
#include "dataplane/translate/protocols/errors.h"

namespace aurora::exchange {

bool ClientResponse::AnswerPreflight(const http::Head& head, bool keep, Outbox& out) {
  const std::string_view headers = context_.options.cors->LinesFor(head);
  set_common_headers(headers);
  if (!heads::Cors::IsPreflight(head)) {
    return false;
  }
  close_ = close_ || !keep;
  Send(204, "", {}, heads::Cors::PreflightLines(head, headers, *context_.arena), out);
  return true;
}

[[gnu::cold]] Approved ClientResponse::BedrockFrames(Approved events) const {
  std::string frames;
  clouds::EncodeInvokeStream(events.bytes(), frames);
  return OwnMessage::Of(context_.arena->Copy(frames));
}

[[gnu::cold]] Approved ClientResponse::BedrockBody(int status, Approved body) const {
  if (status >= 400) {
    return OwnMessage::Of(context_.arena->Copy(clouds::BedrockErrorOf(status, body.bytes())));
  }
  const bool counts = record_.endpoint == model::Endpoint::kCountTokens;
  return counts ? OwnMessage::Of(context_.arena->Copy(clouds::BedrockCountOf(body.bytes()))) : body;
}

void ClientResponse::Send(int status, std::string_view content_type, Approved body, std::string_view headers,
                          Outbox& out) {
  body = bedrock_form_ ? BedrockBody(status, body) : body;
  record_.status = static_cast<uint16_t>(status);
  record_.response_bytes +=
      writer_.Own(status, content_type, body.bytes(), ids(), headers, asker(), *context_.arena, out.client.pieces_);
  HeadersSent(true, out);
}

void ClientResponse::SendError(const llm::ApiError& error, std::string_view headers, Outbox& out) {
  const size_t bound = llm::ErrorBytesMax(error);
  http::Buffer body(std::span<char>(context_.arena->Allocate(bound), bound));
  dialect::RenderError(dialect_, error, body);
  Send(error.status, "application/json", OwnMessage::Of(body.view()), headers, out);
}

std::string_view ClientResponse::RelayedHeaders(const http::Head& head, answer::Passes passes,
                                                std::string_view upstream_id) const {
  answer::RequestIds named = ids();
  named.upstream = upstream_id.substr(0, 64);
  return answer::AnswerWriter::LinesOf(head, passes, named, *context_.arena);
}

void ClientResponse::SendRelayed(int status, std::string_view headers, Approved body, Outbox& out) {
  body = bedrock_form_ ? BedrockBody(status, body) : body;
  record_.response_bytes += writer_.RelayWhole(headers, asker(), body.bytes(), *context_.arena, out.client.pieces_);
  HeadersSent(true, out);
}

void ClientResponse::BeginRelayed(const http::Head& head, answer::Passes passes, std::string_view headers,
                                  bool length_may_change, Outbox& out) {
  if (bedrock_form_ && length_may_change && head.status < 300 && answer::HasEvents(head)) [[unlikely]] {
    BeginStream(clouds::kEventStreamType, headers, out);
    return;
  }
  const std::string_view common = common_headers();
  if (!headers.empty()) [[unlikely]] {
    set_common_headers(context_.arena->Join({common, headers}));
  }
  writer_.Relay(head, asker(), passes, ids(), length_may_change, *context_.arena, out.client.pieces_);
  set_common_headers(common);
  HeadersSent(false, out);
}

void ClientResponse::BeginStream(std::string_view content_type, std::string_view headers, Outbox& out) {
  content_type = bedrock_form_ ? clouds::kEventStreamType : content_type;
  writer_.BeginEvents(ids(), asker(), headers, *context_.arena, out.client.pieces_, content_type);
  HeadersSent(false, out);
}

void ClientResponse::End(Outbox& out) {
  writer_.End(*context_.arena, out.client.pieces_);
  out.close_client = out.close_client || (close_ && !whole_);
}

void ClientResponse::Cut(Outbox& out) {
  out.close_client = true;
  out.reset_client = framing() == answer::Framing::kUntilClose;
}

bool ClientResponse::WriteAsEvent(bool error, bool generates, Approved body, Outbox& out) {
  const std::string_view text = body.bytes();
  const bool messages = dialect_ == model::Dialect::kMessages;
  const bool understood = !error     ? dialect_ == model::Dialect::kChat
                          : messages ? llm::FindMember(text, "type") == R"("error")"
                                     : provider::FamilyOf(dialect_) == model::Dialect::kChat && llm::HasError(text);
  if (!understood || !text.starts_with('{')) {
    return false;
  }
  Confirm();
  if (bedrock_form_) {  // Only an error comes here.
    std::string frame;
    clouds::EncodeInvokeError(text, frame);
    record_.response_bytes += writer_.Body(context_.arena->Copy(frame), *context_.arena, out.client.pieces_);
    close_ = true;
    return true;
  }
  Write(error && messages ? Approved("event: error\ndata: ") : Approved("data: "), out);
  for (size_t begin = 0, end = 0; begin < text.size(); begin = end + 1) {
    end = std::min(text.find_first_of("\r\n", begin), text.size());
    Write(begin == 0 ? Approved() : Approved("\ndata: "), out);
    Write(body.Part(begin, end - begin), out);
  }
  Write(error || !generates ? Approved("\n\n") : Approved("\n\ndata: [DONE]\n\n"), out);
  close_ = close_ || error;
  return true;
}

void ClientResponse::Break(const llm::ApiError& error, bool inside_event, Outbox& out) {
  const llm::ErrorRenderer render =
      dialect::ErrorEventOf(bedrock_form_ ? model::Dialect::kConverse : dialect_, record_.endpoint);
  const size_t written =
      writer_.Break(render, error, inside_event && !bedrock_form_, *context_.arena, out.client.pieces_);
  record_.response_bytes += written;
  Cut(out);
  out.reset_client = out.reset_client && written == 0;
}

void ClientResponse::KeepAlive(bool may_write, Outbox& out) {
  EnableKeepAlive(true);
  if (!begun()) {
    provisional_ = true;
    BeginStream("text/event-stream; charset=utf-8", {}, out);
  }
  if (may_write && !blocked_ && events()) {
    Write(": keep-alive\n\n", out);
  }
}

}  // namespace aurora::exchange
