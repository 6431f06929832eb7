// Writes the request to the provider: the head is rendered in the arena, the body comes from the pooled buffer.
#include <array>

#include "dataplane/proxy/exchange/gate.h"
#include "dataplane/proxy/exchange/state.h"
#include "dataplane/http/headers/signature.h"
#include "dataplane/http/headers/target.h"
#include "dataplane/filter/model_name.h"
#include "dataplane/filter/stream_usage.h"
#include "shared/http/encoder.h"

namespace aurora::exchange {
namespace {

// A head and body up to this size together are written as one piece.
constexpr size_t kJoinBytesMax = 8 * 1024;

}  // namespace

void Exchange::State::AppendHeaders(http::Buffer& buffer) const {
  const model::Provider& provider = *attempt.provider;
  buffer.Append(provider.constant_lines);
  if (attempt.credential != nullptr) {
    buffer.Append(attempt.credential->header_lines);
  }
  if (!request.names_version) {  // the client's own version header takes precedence
    buffer.Append(provider::InfoOf(provider.type).version_header);
  }
  buffer.Append(request.lines());
  buffer.Append("Accept-Encoding: identity\r\n");
  if (provider.stamp) {
    buffer.Header("x-aurora-node", ctx.options.node_id);
    buffer.Header("x-aurora-term", record.term);
    buffer.Header("x-aurora-admitted-ns",
                  ctx.gate != nullptr ? ctx.admitted_ns : static_cast<uint64_t>(ctx.boottime_ns));
    buffer.Header("x-request-id", record.request_id.view());
  }
  if (trace != nullptr && !trace->passes_on) [[unlikely]] {
    telemetry::AppendContext(trace->ContextOf(trace->attempts.back()), trace->tracestate, buffer);
  }
}

bool Exchange::State::AsksForUsage() const {
  return request.stream && attempt.translation == nullptr && request.usage_edit != llm::UsageEdit::kNone &&
         request.endpoint->stream_options == routes::StreamOptions::kIncludeUsage &&
         provider::InfoOf(attempt.provider->type).takes_stream_options &&
         !ctx.health->RefusesStreamOptions(attempt.provider->slot);
}

// Splits the body into pieces, with the edits of the steps for this provider.
std::span<const std::string_view> Exchange::State::BodyPieces(std::span<std::string_view, kBodyPieces> room,
                                                              size_t& size) {
  if (attempt.translation != nullptr) {
    steps.Add(*attempt.translation);
    room[0] = attempt.translation->body();
    size = room[0].size();
    return room.first(1);
  }
  const std::string_view body = request.body();
  steps::Edits edits;
  steps.Keep(policy_steps);
  if (request.endpoint->model_in == routes::ModelIn::kBody ||
      request.endpoint->model_in == routes::ModelIn::kBodyOrDefault) {
    steps.Add(steps::ModelName::Instance());
    if (AsksForUsage()) {
      steps.Add(steps::StreamUsage::Instance());
    }
    const steps::Attempt shown{
        body,
        request.asked(),
        routing::UpstreamName(catalog(), attempt.route.candidates[attempt.current], request.asked()),
        request.model_at,
        request.usage_edit,
        request.usage_at,
        request.empty_object,
        request.multipart,
        request.model_fits};
    steps::Work work(*ctx.arena);
    for (size_t i = 0; i < steps.size(); ++i) {
      steps[i].OnAttempt(shown, edits, work);
    }
  }
  size_t from = 0;
  size_t count = 0;
  size = 0;
  const auto add = [&](std::string_view piece) {
    room[count++] = piece;
    size += piece.size();
  };
  for (const steps::Edits::Edit& edit : edits) {
    add(body.substr(from, edit.at.begin - from));
    add(edit.text);
    from = edit.at.end;
  }
  add(body.substr(from));
  return room.first(count);
}

// Called directly before the write, and reads the clock again. False: nothing may be sent.
bool Exchange::State::PassGate(Outbox& out) {
  const GateLook look = ctx.gate->Look();
  if (!look.open) {
    GateClosed(out);
    return false;
  }
  record.term = look.term;
  ctx.admitted_ns = look.now_ns;
  return true;
}

// The connection was not used, so it can be reused. If no attempt of this request was written, it was not executed
// anywhere. After a write nobody can know.
void Exchange::State::GateClosed(Outbox& out) {
  ctx.health->Unknown(TargetOf(attempt.current));
  attempt.active = false;
  out.release_upstream = true;
  out.gate_closed = true;
  if (attempt.writes > 0 || answer.early) {
    phase = Phase::kBackoff;
    Fail({503, "no_active_node", "This node stopped being the active one before the request could be tried again.", ""},
         model::Outcome::kServerError, out, "Retry-After: 1\r\n");
    return;
  }
  phase = Phase::kHandedOver;
  deadline = total = Instant::Never();
  out.hand_over = true;
}

// Writes the request's head in the loop's arena, and the body behind it if `join`.
std::string_view Exchange::State::Render(std::span<const std::string_view> pieces, size_t body_size, bool join) {
  const model::Provider& provider = *attempt.provider;
  const heads::Target target{
      .provider = provider,
      .endpoint = *request.endpoint,
      .path = request.target().substr(request.path_model_size),
      .path_names_model = request.path_model_size > 0,
      .model = routing::UpstreamName(catalog(), attempt.route.candidates[attempt.current], request.asked()),
      .translated = attempt.translation == nullptr ? std::string_view() : attempt.translation->operation()};
  const aws::Signer* const signer = attempt.credential == nullptr ? nullptr : attempt.credential->signer.get();
  const size_t bound = 2048 + (signer == nullptr ? 0 : signer->BytesMax()) + heads::TargetBytesMax(target) +
                       provider.constant_lines.size() +
                       (attempt.credential == nullptr ? 0 : attempt.credential->header_lines.size()) +
                       (attempt.location == nullptr ? 0 : attempt.location->size()) + request.lines().size() +
                       ctx.options.node_id.size() + (join ? body_size : 0);
  char* text = ctx.arena->Allocate(bound);
  http::Buffer head(std::span<char>(text, bound));
  head.Append(http::MethodName(request.method));
  head.Append(" ");
  if (attempt.location != nullptr) [[unlikely]] {
    head.Append(*attempt.location);
  } else {
    heads::AppendTarget(target, head);
  }
  head.Append(" HTTP/1.1\r\n");
  AppendHeaders(head);
  if (signer != nullptr) [[unlikely]] {
    heads::AppendSignature(*signer, provider.authority, pieces, ctx.unix_us / 1'000'000, ctx.tools->sha256, head);
  }
  if (body_size > 0 || request.method == http::Method::kPost || request.method == http::Method::kPut ||
      request.method == http::Method::kPatch) {
    head.Append("Content-Length: ");
    head.AppendDecimal(body_size);
    head.Append("\r\n\r\n");
  } else {
    head.Append("\r\n");
  }
  if (join) {
    for (const std::string_view piece : pieces) {
      head.Append(piece);
    }
  }
  AURORA_CHECK(!head.overflow());
  ctx.arena->ShrinkTo(text + head.size());
  return head.view();
}

// A whole request for one text of an embeddings request.
std::string_view Exchange::State::RenderText(std::string_view body) { return Render({&body, 1}, body.size(), true); }

void Exchange::State::WriteUpstream(Outbox& out) {
  if (ctx.gate != nullptr && !PassGate(out)) [[unlikely]] {
    return;
  }
  const model::Provider& provider = *attempt.provider;
  std::array<std::string_view, kBodyPieces> room;
  size_t body_size = 0;
  const std::span<const std::string_view> pieces = BodyPieces(room, body_size);
  const bool join = body_size <= kJoinBytesMax;
  memory::AddJoining(out.upstream, *ctx.arena, Render(pieces, body_size, join));
  if (!join) {
    for (const std::string_view piece : pieces) {
      memory::AddJoining(out.upstream, *ctx.arena, piece);
    }
  }
  ++attempt.writes;
  attempt.written = ctx.now;
  out.expect_no_body = request.method == http::Method::kHead;
  // If the body is too large to be kept for a retry, it is freed as soon as the driver has written it.
  request.release_next = ctx.buffers->bytes_in_use() > ctx.options.kept_bytes_max;
  phase = Phase::kAwaitHead;
  deadline = ctx.now + provider.timeouts.first_byte;
}

}  // namespace aurora::exchange
