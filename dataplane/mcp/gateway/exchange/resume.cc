// A legacy server may end its stream before the result, which is then read with a GET and Last-Event-ID. This node
// does that if the connection was lost, or if the client cannot.
#include <algorithm>
#include <charconv>

#include "dataplane/mcp/gateway/exchange/server_call.h"

namespace aurora::mcp {
namespace {

constexpr size_t kEventIdBytesMax = 4096;
constexpr uint32_t kResumeAfterMinMs = 100;
constexpr uint8_t kResumeRetriesMax = 3;  // in a row

bool FitsHeader(std::string_view id) {
  return id.size() <= kEventIdBytesMax &&
         std::ranges::none_of(id, [](unsigned char c) { return c < ' ' || c == 0x7f; });
}

}  // namespace

void ServerCall::NoteResumePoint() {
  for (std::string_view fields = server_is_legacy() ? event_.fields : std::string_view(); !fields.empty();) {
    const std::string_view line = fields.substr(0, fields.find('\n'));
    fields.remove_prefix(line.size() + 1);
    const std::string_view name = line.substr(0, line.find(':'));
    std::string_view value = line.substr(std::min(name.size() + 1, line.size()));
    value.remove_prefix(value.starts_with(' ') ? 1 : 0);
    uint32_t ms = 0;
    if (name == "id") {
      last_event_id_ = FitsHeader(value) ? value : "";
    } else if (name == "retry" && std::from_chars(value.begin(), value.end(), ms).ec == std::errc()) {
      resume_after_ = Duration::Millis(std::max(ms, kResumeAfterMinMs));
    }
  }
}

bool ServerCall::MayResume() const {
  return target_.counted && in_.message.is_request() && !last_event_id_.empty();
}

// A server that ends its stream wants the client to poll, and the conformance suite checks that a relay preserves this.
// The result may then pass any node, in a request that does not name the call, so the row cannot claim a success.
ServerCall::Next ServerCall::OnEarlyEnd() {
  if (target_.bridged || target_.session.id.empty() || in_.HasGuardrailsByTool(target_)) {
    AwaitResume();
    return {};
  }
  usage_.NoteError("The result is unknown: the server ended its stream for the client to resume it.");
  return {.kind = Next::kRespond, .outcome = model::Outcome::kCancelled};
}

void ServerCall::AwaitResume() {
  resumed_ = true;
  reader_ = exchange::EventReader(true);
  phase_ = Phase::kAwaitResume;
  deadline_ = std::min(context_.now + resume_after_, total_deadline());
}

// Reading the stream again does not repeat the call. False: it has failed too often.
bool ServerCall::RetryResume() {
  if (!resumed_ || (phase_ != Phase::kDial && phase_ != Phase::kAwaitHead) || resume_retries_ == kResumeRetriesMax) {
    return false;
  }
  ++resume_retries_;
  AwaitResume();
  return true;
}

void ServerCall::DialToResume(Outbox& out) {
  phase_ = Phase::kDial;
  deadline_ = total_deadline();
  out.dial = &server().address;
}

void ServerCall::SendResume(Outbox& out) {
  std::string lines;
  http::AppendHeader(lines, "Last-Event-ID", last_event_id_);
  ServerHeaders headers = HeadersOfSession();
  headers.http_method = http::Method::kGet;
  headers.lines = lines;
  out.upstream.Add(context_.arena->Copy(ServerRequest(server(), headers, "")));
  phase_ = Phase::kAwaitHead;
  deadline_ = std::min(deadline_, context_.now + server().address.timeouts.first_byte);
}

// `status_` stays that of the call, which the server has accepted.
ServerCall::Next ServerCall::OnResumeHead(const http::Head& head, Outbox& out) {
  if (head.status >= 502 && head.status <= 504 && RetryResume()) {
    out.close_upstream = true;
    return {};
  }
  if (head.status != 200 || !answer::IsEventStream(head) || !answer::IsIdentity(head)) {
    return Fail("ended its stream before the result, and did not resume it (status " + std::to_string(head.status) +
                ")");
  }
  resume_retries_ = 0;
  phase_ = Phase::kRelay;
  OnBackpressure(out);
  return {};
}

}  // namespace aurora::mcp
