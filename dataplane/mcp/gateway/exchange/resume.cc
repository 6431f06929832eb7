// A legacy server may end its stream before the result, which is then read with a GET and Last-Event-ID. This node
// does that if the connection was lost, or if the client cannot.
#include <algorithm>
#include <charconv>

#include "dataplane/mcp/gateway/exchange/exchange.h"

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

void Exchange::NoteResumePoint() {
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

bool Exchange::MayResume() const {
  return counted_ && message_.is_request() && !last_event_id_.empty();
}

// A server that ends its stream wants the client to poll, and the conformance suite checks that a relay preserves this.
// The result may then pass any node, in a request that does not name the call, so the row cannot claim a success.
void Exchange::OnEarlyEnd(Outbox& out) {
  if (bridged_ || session_.id.empty() || HasGuardrailsByTool()) {
    AwaitResume();
    return;
  }
  usage().NoteError("The result is unknown: the server ended its stream for the client to resume it.");
  Respond(200, "", model::Outcome::kCancelled, out);
}

void Exchange::AwaitResume() {
  resumed_ = true;
  reader_ = exchange::EventReader(true);
  phase_ = Phase::kAwaitResume;
  deadline_ = std::min(context().now + resume_after_, sent_at_ + server_->address.timeouts.total);
}

// Reading the stream again does not repeat the call. False: it has failed too often.
bool Exchange::RetryResume() {
  if (!resumed_ || (phase_ != Phase::kDial && phase_ != Phase::kAwaitHead) || resume_retries_ == kResumeRetriesMax) {
    return false;
  }
  ++resume_retries_;
  AwaitResume();
  return true;
}

void Exchange::DialToResume(Outbox& out) {
  phase_ = Phase::kDial;
  deadline_ = sent_at_ + server_->address.timeouts.total;
  out.dial = &server_->address;
}

void Exchange::SendResume(Outbox& out) {
  std::string lines;
  http::AppendHeader(lines, "Last-Event-ID", last_event_id_);
  ServerHeaders headers = HeadersOfSession();
  headers.http_method = http::Method::kGet;
  headers.lines = lines;
  out.upstream.Add(context().arena->Copy(ServerRequest(*server_, headers, "")));
  phase_ = Phase::kAwaitHead;
  deadline_ = std::min(deadline_, context().now + server_->address.timeouts.first_byte);
}

// `status_` stays that of the call, which the server has accepted.
void Exchange::OnResumeHead(const http::Head& head, Outbox& out) {
  if (head.status >= 502 && head.status <= 504 && RetryResume()) {
    out.close_upstream = true;
    return;
  }
  if (head.status != 200 || !answer::IsEventStream(head) || !answer::IsIdentity(head)) {
    Fail("ended its stream before the result, and did not resume it (status " + std::to_string(head.status) + ")",
         model::Outcome::kServerError, out);
    return;
  }
  resume_retries_ = 0;
  phase_ = Phase::kRelay;
  out.pause_upstream = client_blocked_;
  WatchServer();
}

}  // namespace aurora::mcp
