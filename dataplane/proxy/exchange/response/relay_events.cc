// Streams: each complete event is forwarded at once, byte for byte unless a filter changes it.
#include <string>

#include "dataplane/http/payload/error_text.h"
#include "dataplane/proxy/exchange/response/response_relay.h"

namespace aurora::exchange {

ResponseRelay::Result ResponseRelay::ReadEvents(std::string_view bytes, Outbox& out) {
  size_t run = 0;  // start of the bytes that pass unchanged and have not been written yet
  size_t pos = 0;
  while (pos < bytes.size()) {
    const llm::SseSplitter::Step step = splitter_.Next(bytes.substr(pos));
    const std::string_view before = bytes.substr(run, pos - run);
    std::string_view event = bytes.substr(pos, step.bytes);
    pos += step.bytes;
    if (reading_ == Reading::kLongEvent) {
      ReadLongEvent(event, step.complete);
      continue;
    }
    if (step.belated) [[unlikely]] {  // the LF of a CRLF goes where its event went
      run = event_dropped_ ? pos : run;
      continue;
    }
    if (!step.complete) {
      client_.Write(before, out);
      return HoldPart(event, out);
    }
    const bool in_place = carry_.empty();
    if (!in_place) {
      carry_.Append(*context_.buffers, event);
      event = context_.arena->Copy(carry_.view());
      carry_.Release();
    }
    const Filtered filtered = FilterEvent(event);
    event_dropped_ = filtered.kind != Filtered::kPass;
    if (!event_dropped_ && in_place) [[likely]] {
      continue;
    }
    run = pos;
    client_.Write(event_dropped_ ? before : event, out);
    const Result result = OnEvents(filtered, out);
    if (filters_.waiting()) {
      held().body.Append(*context_.buffers, bytes.substr(pos));
    }
    if (result.kind != Result::kRunning || filters_.waiting()) {
      return result;
    }
  }
  client_.Write(bytes.substr(run), out);
  return {};
}

// Reads the usage and the error that an event reports, and shows it to the filters that want it.
Filtered ResponseRelay::FilterEvent(std::string_view raw) {
  last_event_.Read(raw);
  if (llm::IsErrorEvent(raw)) [[unlikely]] {
    NoteError(raw);
  }
  const uint64_t quarters = accepted_ ? llm::EventQuarters(raw) : 0;
  unreported_ += quarters;
  streamed_ += quarters;
  const bool reports = record_.status < 300 && llm::MayReportUsage(raw);
  const auto wanted =
      static_cast<uint8_t>(filters_.sees() & (steps::Step::kEvents | (reports ? steps::Step::kUsageEvents : 0)));
  if (!reports && wanted == 0) [[likely]] {
    return {};
  }
  char* scratch = context_.arena->Allocate(raw.size());
  const steps::Event event = steps::ParseEvent(raw, scratch);
  if (event.data.data() < scratch || event.data.data() >= scratch + raw.size()) {
    context_.arena->ShrinkTo(scratch);  // the event has one data line, which was read in place
  }
  if (reports) {
    const int64_t before = record_.tokens.output;
    meter_.ReadWhole(event.data, record_.tokens);
    unreported_ = record_.tokens.output == before ? unreported_ : 0;
  }
  return wanted == 0 ? Filtered() : filters_.OnEvent(event, wanted);
}

// Acts on what the filters made of some events.
ResponseRelay::Result ResponseRelay::OnEvents(const Filtered& filtered, Outbox& out) {
  event_withheld_ = filtered.kind != Filtered::kPass && filtered.text.empty();
  if (!filtered.text.empty()) {
    if (undecided_) {
      Decide(out);
    }
    client_.Write(filtered.text, out);
  }
  if (filtered.kind == Filtered::kAsk) {
    out.pause_upstream = !provider_done_;
    Ask(*filtered.question, out);
  }
  if (filtered.kind != Filtered::kBlock) {
    return {};
  }
  // The error of a translation has the provider's own words, which may quote the request.
  const std::string_view message = filters_.rejection().error.message;
  record_.NoteError(filters_.blocked_by_policy() ? std::string(message) : llm::WithoutEchoes(message, sent()));
  return {Result::kStreamBlocked};
}

// A translated stream has produced its first event. From here on no other provider can be tried.
void ResponseRelay::Decide(Outbox& out) {
  undecided_ = false;
  streaming_ = true;
  client_.Confirm();
  if (!client_.begun()) {
    const translation::Translation& translation = *filters_.translation();
    client_.BeginStream(translation.stream_type(), TranslationHeaders(translation, *context_.arena), out);
  }
  request_.Release(!out.upstream.empty());
}

// Keeps the start of an event until the rest arrives.
ResponseRelay::Result ResponseRelay::HoldPart(std::string_view part, Outbox& out) {
  carry_.Append(*context_.buffers, part);
  if ((filters_.sees() & steps::Step::kEvents) != 0) [[unlikely]] {
    if (carry_.size() > context_.options.body_bytes_max) {
      return {Result::kBroken, "an event is larger than this gateway can check"};
    }
    return {};
  }
  if (carry_.view().front() == ':') {
    ForwardComments(out);
  }
  if (carry_.size() > kEventBytesMax) {
    const std::string_view event = context_.arena->Copy(carry_.view());
    carry_.Release();
    client_.Write(event, out);
    last_event_.Read(event);
    ReadLongEvent(event, false);
    event_dropped_ = false;
  }
  return {};
}

// Complete comment lines before an event are forwarded at once, because they keep the client's connection alive.
void ResponseRelay::ForwardComments(Outbox& out) {
  const std::string_view kept = context_.arena->Copy(carry_.view());
  size_t size = 0;
  while (size < kept.size() && kept[size] == ':') {
    const size_t end = kept.find('\n', size);
    if (end == std::string_view::npos) {
      break;
    }
    size = end + 1;
  }
  if (size > 0) {
    client_.Write(kept.substr(0, size), out);
    carry_.Release();
    carry_.Append(*context_.buffers, kept.substr(size));
  }
}

void ResponseRelay::ReadLongEvent(std::string_view part, bool last) {
  reading_ = last ? Reading::kEvents : Reading::kLongEvent;
  if (record_.status < 300) {
    meter_.ReadPart(part, carry_, *context_.buffers, record_.tokens);
    if (last) {
      meter_.End(carry_, record_.tokens);
    }
  }
}

// The bytes that are still held are a last event without its blank line.
ResponseRelay::Result ResponseRelay::EndStream(Outbox& out) {
  if (reading_ == Reading::kLongEvent) {
    ReadLongEvent({}, true);
  }
  const std::string_view rest = context_.arena->Copy(carry_.view());
  carry_.Release();
  if ((filters_.sees() & steps::Step::kEvents) != 0) [[unlikely]] {
    return OnLastEvents(filters_.OnStreamEnd(rest), out);
  }
  if (!rest.empty() && FilterEvent(rest).kind == Filtered::kPass) {
    client_.Write(rest, out);
  }
  return OnLastEvents({}, out);
}

ResponseRelay::Result ResponseRelay::OnLastEvents(const Filtered& filtered, Outbox& out) {
  const Result result = OnEvents(filtered, out);
  if (result.kind != Result::kRunning || filters_.waiting()) {
    return result;
  }
  if (undecided_) [[unlikely]] {
    Decide(out);  // a filter has dropped every event
  }
  return End(out);
}

// A filter has got its reply. The bytes that arrived in the meantime follow its events.
ResponseRelay::Result ResponseRelay::ResumeStream(const Filtered& filtered, Outbox& out) {
  if (filters_.stream_ended()) {
    return OnLastEvents(filtered, out);
  }
  Result result = OnEvents(filtered, out);
  if (result.kind != Result::kRunning || filters_.waiting()) {
    return result;
  }
  const std::string_view later = context_.arena->Copy(held().body.view());
  held_->body.Clear();
  result = ReadEvents(later, out);
  if (result.kind != Result::kRunning || filters_.waiting()) {
    return result;
  }
  if (provider_done_) {
    return EndStream(out);
  }
  out.resume_upstream = !client_blocked_;
  return {};
}

bool ResponseRelay::has_last_event() const {
  return last_event_.seen() && reading_ == Reading::kEvents && carry_.empty() && !filters_.waiting() &&
         client_.framing() != answer::Framing::kLength;  // otherwise the client waits for more bytes
}

bool ResponseRelay::Break(const llm::ApiError& error, Outbox& out) {
  bool complete = has_last_event() && !(event_dropped_ && event_withheld_);
  std::string_view last_events;
  // Before streaming has begun the client has only keep-alives, however far the translation has come.
  if (streaming_ && filters_.translates_response() && client_.events() && !filters_.waiting()) {
    // A translation ends the stream in the client's protocol. Its events may repeat the text, so they are filtered too.
    translation::Translation& translation = *filters_.translation();
    const bool finished = translation.finished();
    translation.SetBreakReason(error);
    const Filtered end = filters_.OnStreamEnd({});
    complete = finished && end.kind == Filtered::kReplace;
    last_events = end.kind == Filtered::kReplace ? end.text : std::string_view();
  }
  if (!complete) {
    record_.NoteError(error.message);
  }
  if (complete || !last_events.empty()) {
    client_.Write(last_events, out);
    client_.CloseConnection();
    client_.End(out);
  } else {
    client_.Break(error, reading_ == Reading::kLongEvent, out);
  }
  return !complete;
}

}  // namespace aurora::exchange
