// Reads the head, authenticates, admits, and collects the body.
#include <algorithm>

#include "dataplane/proxy/exchange/state.h"
#include "dataplane/http/headers/cors.h"
#include "dataplane/http/headers/forwarded.h"
#include "dataplane/http/headers/request_id.h"
#include "shared/http/encoder.h"
#include "shared/http/inflate.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

// A request with a revoked or expired key gets a row, so that an operator finds why it failed. Such rows are rationed,
// because whoever holds a leaked key could otherwise push all other rows out of the log.
constexpr Duration kBetweenRefusalRows = Duration::Millis(100);

// the part of an unwanted body that is read and dropped to keep the connection usable
constexpr uint32_t kSwallowMax = 1u << 20;
constexpr int64_t kBodyTimeoutsMax = 5;

}  // namespace

void Exchange::State::OnHead(const http::Head& head, Outbox& out) {
  if (phase != Phase::kIdle) {
    return;
  }
  request.started = ctx.now;
  record.started_unix_us = ctx.unix_us;
  record.term = ctx.term;
  request.snapshot = ctx.snapshot;
  request.method = head.method;
  request.old_client = head.minor_version == 0;
  request.close = !head.keep_alive || request.old_client;
  request.awaits_continue = head.expect_continue && !request.old_client;
  if (head.body == http::Head::Body::kLength && head.content_length > kSwallowMax) {
    request.swallowed = kSwallowMax;  // an early answer will not wait for a body of this size
  }
  heads::ChooseRequestId(head, ctx.rng, record.request_id);
  phase = Phase::kReadBody;
  if (ctx.options.cors != nullptr) {
    const std::string_view lines = ctx.options.cors->LinesFor(head);
    answer.writer.AddLines(lines);
    if (heads::Cors::IsPreflight(head)) {
      Answer(204, "", "", heads::Cors::PreflightLines(head, lines, *ctx.arena), model::Outcome::kSuccess, out);
      return;
    }
  }
  if (ctx.recorder != nullptr) [[unlikely]] {
    trace = ctx.recorder->Begin(head, ctx.rng);
  }
  const heads::Match match = heads::FindEndpoint(http::PathOf(head.target), *ctx.arena);
  if (!Admit(head, match, out)) {
    return;
  }
  SaveHead(head, match);
  request.body_limit = ctx.now + ctx.options.body_timeout * kBodyTimeoutsMax;
  deadline = ctx.now + ctx.options.body_timeout;
  if (request.awaits_continue) {
    out.client.Add(http::kContinue);
    request.awaits_continue = false;
  }
}

// Usage tells people apart who use one API key by their tokens: /search becomes /search/ann@example.com.
void Exchange::State::AddUser(std::string_view user) {
  const std::string_view path = record.user_path.view();
  const std::string_view longer = Join({path == "/" ? "" : path, "/", user});
  if (longer.size() <= decltype(record.user_path)::kBytesMax) {
    record.user_path = longer;
  }
}

// False: the request has been answered.
bool Exchange::State::Admit(const http::Head& head, const heads::Match& match, Outbox& out) {
  using model::Outcome;
  request.endpoint = match.endpoint;
  if (request.endpoint == nullptr) {
    const std::string_view path = http::PathOf(head.target);
    request.dialect = heads::DialectOfPath(path);
    Fail({404, "not_found",
          Join({"There is no ", path.substr(0, 128), " here; the base URL is this server's address with /v1."}), ""},
         Outcome::kClientError, out);
    return false;
  }
  const heads::EndpointInfo& endpoint = *request.endpoint;
  request.dialect = endpoint.dialect;
  record.endpoint = endpoint.endpoint;
  if (!heads::MethodAllowed(endpoint, head.method)) {
    Fail({405, "method_not_allowed", Join({"Use ", endpoint.allow.empty() ? "GET or POST" : endpoint.allow, "."}), ""},
         Outcome::kClientError, out,
         endpoint.allow.empty() ? std::string_view() : Join({"Allow: ", endpoint.allow, "\r\n"}));
    return false;
  }
  if (request.snapshot == nullptr || request.snapshot->catalog == nullptr) {
    Fail({503, "not_ready", "This node has not loaded its policy yet.", ""}, Outcome::kServerError, out,
         "Retry-After: 1\r\n");
    return false;
  }
  if (ctx.admission != Admission::kOpen) [[unlikely]] {
    const bool stale = ctx.admission == Admission::kStale;
    Fail({503, stale ? "stale_policy" : "not_synced",
          stale ? "This node has lost touch with its cluster and does not serve by old policy."
                : "This node has not caught up with its cluster yet.",
          ""},
         Outcome::kServerError, out, "Retry-After: 1\r\n");
    return false;
  }
  const policy::AuthResult auth =
      policy::Authenticate(head, *request.snapshot, ctx.tools->sha256, ctx.unix_us / 1000, ctx.tools->jwt);
  if (auth.error != policy::AuthError::kNone) {
    const int status = policy::StatusOf(auth.error);
    if (auth.secret != nullptr && ctx.now >= ctx.next_refusal_row) {
      ctx.next_refusal_row = ctx.now + kBetweenRefusalRows;
      record.metered = true;
      record.auth_key_id = auth.secret->key->id;
      record.user_path = auth.secret->key->user_path;
    }
    Fail({status, policy::CodeOf(auth.error), policy::MessageOf(auth), ""}, Outcome::kRejected, out,
         status == 503 ? "Retry-After: 1\r\n" : "WWW-Authenticate: Bearer\r\n");
    return false;
  }
  request.secret = auth.secret;
  record.metered = true;
  record.auth_key_id = auth.secret->key->id;
  record.user_path = auth.secret->key->user_path;
  if (!auth.user.empty()) [[unlikely]] {
    AddUser(auth.user);
  }
  std::string_view content_type;
  std::string_view encoding;
  for (const http::Header& header : head.all()) {  // once for all three, because every request comes here
    if (header.id == http::HeaderId::kContentType) {
      content_type = content_type.empty() ? header.value : content_type;
    } else if (header.id == http::HeaderId::kContentEncoding) {
      encoding = encoding.empty() ? header.value : encoding;
    } else if (header.id == http::HeaderId::kAnthropicVersion) {
      request.names_version = true;
    }
  }
  if (endpoint.handling == heads::Handling::kUnsupported) {
    Fail({400, "unsupported_operation", Join({match.path.substr(0, 128), " is not served by this version."}), ""},
         Outcome::kClientError, out);
    return false;
  }
  if (endpoint.handling == heads::Handling::kAccount || endpoint.model_in == routes::ModelIn::kBodyOrDefault) {
    if (const http::Header* named = head.Find("x-aurora-provider"); named != nullptr) {
      const auto found = catalog().provider_by_name.find(named->value);
      if (found == catalog().provider_by_name.end()) {
        Fail({400, "provider_not_found",
              Join({"x-aurora-provider: there is no provider '", named->value.substr(0, 64), "'."}), ""},
             Outcome::kClientError, out);
        return false;
      }
      request.named_provider = found->second;
    }
  }
  request.multipart = http::StartsWithIgnoreCase(content_type, "multipart/form-data");
  if (endpoint.handling == heads::Handling::kModels) {
    AnswerModels(match.path, out);
    return false;
  }
  if (head.body == http::Head::Body::kLength && head.content_length > ctx.options.body_bytes_max) {
    Fail({413, "request_too_large", "The body is larger than this gateway accepts.", ""}, Outcome::kClientError, out);
    return false;
  }
  if (!encoding.empty() && !http::EqualsIgnoreCase(encoding, "identity")) {
    request.packing = http::EqualsIgnoreCase(encoding, "gzip")   ? Packing::kGzip
                      : http::EqualsIgnoreCase(encoding, "zstd") ? Packing::kZstd
                                                                 : Packing::kNone;
    if (request.packing == Packing::kNone) {
      Fail({415, "unsupported_encoding", "Content-Encoding must be gzip, zstd or identity.", ""},
           Outcome::kClientError, out);
      return false;
    }
  }
  return true;
}

// Copies what is needed after the head is gone to the front of the pooled buffer.
void Exchange::State::SaveHead(const http::Head& head, const heads::Match& match) {
  std::string_view named = http::NamedByConnection(head);
  if (trace != nullptr && !trace->passes_on) [[unlikely]] {  // each attempt has a context of its own
    named = Join({"traceparent,tracestate,", named});
  }
  size_t lines = 0;
  for (const http::Header& header : head.all()) {
    lines += header.name.size() + header.value.size() + 4;
  }
  constexpr std::string_view kJson = "Content-Type: application/json\r\n";
  const bool relay = request.endpoint->handling == heads::Handling::kRelay;
  const std::string_view query = heads::QueryToProvider(
      http::QueryOf(head.target), request.endpoint->handling != heads::Handling::kPassthrough, *ctx.arena);
  std::string_view target = query;
  if (!match.model.empty()) {
    request.path_model_size = static_cast<uint32_t>(match.model.size());
    target = Join({match.model, match.endpoint->suffix, query.empty() ? "" : "?", query});
  } else if (!relay) {
    target = query.empty() ? match.path : Join({match.path, "?", query});
  }
  const size_t front = target.size() + lines + kJson.size();
  const size_t body = head.body == http::Head::Body::kLength ? static_cast<size_t>(head.content_length) : 0;
  request.keep.Reserve(*ctx.buffers, front + body + kModelNameMax);
  request.keep.Append(*ctx.buffers, target);
  request.target_size = static_cast<uint32_t>(target.size());
  char* scratch = ctx.arena->Allocate(lines);
  http::Buffer buffer(std::span<char>(scratch, lines));
  bool content_type = false;
  for (const http::Header& header : head.all()) {
    if (heads::ToProvider(header, named)) {
      buffer.Header(header.name, header.value);
      content_type = content_type || header.id == http::HeaderId::kContentType;
    }
  }
  request.keep.Append(*ctx.buffers, buffer.view());
  ctx.arena->ShrinkTo(scratch);
  if (relay && !content_type) {
    request.keep.Append(*ctx.buffers, kJson);
  }
  request.lines_size = static_cast<uint32_t>(request.keep.size()) - request.target_size;
}

void Exchange::State::OnBody(std::string_view bytes, Outbox& out) {
  if (phase == Phase::kSwallow) {
    // The answer has already been written. Reading a little further lets the client see that answer instead of a reset.
    request.swallowed += static_cast<uint32_t>(std::min<size_t>(bytes.size(), kSwallowMax));
    if (request.swallowed > 8 * kSwallowMax) {
      out.close_client = true;
      Finish(record.outcome, out);
    }
    return;
  }
  if (phase != Phase::kReadBody) {
    return;
  }
  record.request_bytes += bytes.size();
  if (bytes.size() > ctx.options.body_bytes_max - request.body_size) {
    request.close = true;
    Fail({413, "request_too_large", "The body is larger than this gateway accepts.", ""},
         model::Outcome::kClientError, out);
    return;
  }
  request.keep.Append(*ctx.buffers, bytes);
  request.body_size += static_cast<uint32_t>(bytes.size());
  deadline = std::min(request.body_limit, ctx.now + ctx.options.body_timeout);
}

bool Exchange::State::Inflate(Outbox& out) {
  const bool zstd = request.packing == Packing::kZstd;
  auto inflated = (zstd ? http::InflateZstd : http::Inflate)(request.body(),
                                                             static_cast<size_t>(ctx.options.body_bytes_max));
  if (!inflated.ok()) {
    const bool large = inflated.status().code() == absl::StatusCode::kResourceExhausted;
    Fail({large ? 413 : 400, large ? "request_too_large" : "invalid_encoding",
          large  ? "The inflated body is larger than this gateway accepts."
          : zstd ? "The body is not valid zstd."
                 : "The body is not valid gzip.",
          ""},
         model::Outcome::kClientError, out);
    return false;
  }
  const std::string_view front = ctx.arena->Copy(request.keep.view().substr(0, request.body_begin()));
  request.keep.Clear();
  request.keep.Reserve(*ctx.buffers, front.size() + inflated->size() + kModelNameMax);
  request.keep.Append(*ctx.buffers, front);
  request.keep.Append(*ctx.buffers, *inflated);
  request.body_size = static_cast<uint32_t>(inflated->size());
  return true;
}

void Exchange::State::OnEnd(Outbox& out) {
  request.ended = true;
  if (phase == Phase::kSwallow) {
    out.close_client = out.close_client || !KeepsConnection();
    Finish(record.outcome, out);
    return;
  }
  if (phase != Phase::kReadBody) {
    return;
  }
  if (request.packing != Packing::kNone && !Inflate(out)) {
    return;
  }
  ctx.health->RequestStarted(ctx.now);
  RouteRequest(out);
}

}  // namespace aurora::exchange
