#include "dataplane/server/downstream/local_reply.h"

#include "dataplane/http/headers/cors.h"
#include "shared/http/encoder.h"
#include "shared/http/url.h"

namespace aurora::server {
namespace {

LocalReply RenderReply(const http::Head& head, bool last, int status, std::string_view json, std::string_view lines) {
  LocalReply reply{"", last || !head.keep_alive};
  http::AppendStatusLine(reply.text, status);
  http::AppendHeader(reply.text, "Content-Type", "application/json");
  http::AppendHeader(reply.text, "Content-Length", json.size());
  reply.text += lines;
  reply.text +=
      reply.close ? "Cache-Control: no-store\r\nConnection: close\r\n\r\n" : "Cache-Control: no-store\r\n\r\n";
  if (head.method != http::Method::kHead) {
    reply.text += json;
  }
  return reply;
}

}  // namespace

std::optional<LocalReply> ReplyToProbe(loop::LoopState& loop, const http::Head& head, bool last) {
  const std::string_view path = http::PathOf(head.target);
  if (!probes::Ops::IsOpsPath(path)) {
    return std::nullopt;
  }
  const probes::OpsAnswer answer = loop.ops.Answer(path, loop.context.now);
  loop.metrics.Local(model::Endpoint::kHealth, head.method, answer.status);
  return RenderReply(head, last || loop.draining, answer.status, answer.body, "");
}

LocalReply ReplyWhileStarting(const loop::LoopState& loop, const http::Head& head, bool last, bool from_peer) {
  std::string lines(PageLines(loop, head));
  if (!lines.empty() && heads::Cors::IsPreflight(head)) {
    lines += heads::Cors::PreflightLines(head, lines, *loop.context.arena);
    return RenderReply(head, last || loop.draining, 200, "", lines);
  }
  lines += from_peer ? "Retry-After: 1\r\nx-aurora-not-executed: 1\r\n" : "Retry-After: 1\r\n";
  return RenderReply(head, last || loop.draining, 503,
                     R"({"error":{"type":"api_error","message":"the gateway is starting: policy is not loaded yet",)"
                     R"("param":null,"code":"starting"}})",
                     lines);
}

std::string_view PageLines(const loop::LoopState& loop, const http::Head& head) {
  const heads::Cors* cors = loop.context.options.cors.get();
  return cors == nullptr ? std::string_view() : cors->LinesFor(head);
}

}  // namespace aurora::server
