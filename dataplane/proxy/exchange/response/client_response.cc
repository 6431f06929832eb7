#include "dataplane/proxy/exchange/response/client_response.h"

#include <span>

#include "dataplane/translate/protocols/errors.h"

namespace aurora::exchange {

void ClientResponse::Send(int status, std::string_view content_type, std::string_view body, std::string_view headers,
                          Outbox& out) {
  record_.status = static_cast<uint16_t>(status);
  record_.response_bytes +=
      writer_.Own(status, content_type, body, ids(), headers, asker(), *context_.arena, out.client);
  HeadersSent();
}

void ClientResponse::SendError(const llm::ApiError& error, std::string_view headers, Outbox& out) {
  const size_t bound = llm::ErrorBytesMax(error);
  http::Buffer body(std::span<char>(context_.arena->Allocate(bound), bound));
  dialect::RenderError(dialect_, error, body);
  Send(error.status, "application/json", body.view(), headers, out);
}

std::string_view ClientResponse::RelayedHeaders(const http::Head& head, answer::Passes passes) const {
  return answer::AnswerWriter::LinesOf(head, passes, ids(), *context_.arena);
}

void ClientResponse::SendRelayed(std::string_view headers, std::string_view body, Outbox& out) {
  record_.response_bytes += writer_.RelayWhole(headers, asker(), body, *context_.arena, out.client);
  HeadersSent();
}

void ClientResponse::BeginRelayed(const http::Head& head, answer::Passes passes, std::string_view headers,
                                  bool length_may_change, Outbox& out) {
  const std::string_view common = common_headers();
  if (!headers.empty()) [[unlikely]] {
    set_common_headers(context_.arena->Join({common, headers}));
  }
  writer_.Relay(head, asker(), passes, ids(), length_may_change, *context_.arena, out.client);
  set_common_headers(common);
  HeadersSent();
}

void ClientResponse::BeginStream(std::string_view content_type, std::string_view headers, Outbox& out) {
  writer_.BeginEvents(ids(), asker(), headers, *context_.arena, out.client, content_type);
  HeadersSent();
}

void ClientResponse::End(Outbox& out) {
  writer_.End(*context_.arena, out.client);
  out.close_client = out.close_client || close_;
}

void ClientResponse::Break(const llm::ApiError& error, bool inside_event, Outbox& out) {
  out.close_client = true;
  record_.response_bytes +=
      writer_.Break(dialect::ErrorEventOf(dialect_), error, inside_event, *context_.arena, out.client);
}

void ClientResponse::KeepAlive(bool may_write, Outbox& out) {
  EnableKeepAlive(true);
  if (!begun()) {
    provisional_ = true;
    BeginStream("text/event-stream; charset=utf-8", {}, out);
  }
  if (may_write && framing() != answer::Framing::kLength) {
    Write(": keep-alive\n\n", out);
  }
}

}  // namespace aurora::exchange
